import { mkdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { parentTypes, type ParentType } from '../../../api/network/parent-network.ts';
import type { Clock } from '../../../base/clock.ts';
import { replaceFile } from '../../../base/replace-file.ts';
import { expectLink } from '../../drift/expectation.ts';
import { enforcedHostStateOf } from '../../drift/enforced-host-state.ts';
import type { CommandRunner } from '../../exec/command.ts';
import { HostError } from '../../exec/host-error.ts';
import { readText } from '../../exec/read-text.ts';
import {
  hostWideComponentPrefix,
  type NetworkDriver,
  type NetworkHost,
  type NetworkObservation,
  type NetworkRef,
  type NetworkSpec,
  type NetworkComponent,
} from '../driver.ts';
import { enableForwarding, parseForwarding } from '../forwarding.ts';
import { enforceNetworkExpectations } from '../enforce-network-expectations.ts';
import { listLinks } from '../../system/list-links.ts';
import { removeLastNics } from '../remove-last-nics.ts';
import { ParentNics } from './parent-nics.ts';

export interface ParentDriverDeps {
  readonly commands: CommandRunner;
  readonly clock: Clock;
  /** Holds one directory per network. */
  readonly directory: string;
  readonly portsDirectory: string;
}

const pieceIds = {
  owner: 'owner',
  /** The prefix of the ID under which a parent interface is observed. The parent's name follows the prefix. */
  parent: `${hostWideComponentPrefix}parent/`,
} as const;
const isThere = 'there';
const isBridge = 'bridge';

/** These networks have almost no state on the host. Each NIC is attached to the parent by its own script. */
export function createParentDrivers(deps: ParentDriverDeps): Partial<Record<ParentType, NetworkDriver>> {
  return Object.fromEntries(parentTypes.map((type) => [type, createParentDriver(type, deps)]));
}

function createParentDriver(type: ParentType, deps: ParentDriverDeps): NetworkDriver {
  const { clock, commands } = deps;
  const directoryOf = ({ name }: NetworkRef): string => join(deps.directory, name);
  const ownerOf = (network: NetworkRef): string => join(directoryOf(network), 'owner');
  const nics = new ParentNics(type, deps);

  /** The last observed forwarding state. A family is enabled for the first NIC that uses it, and stays enabled. */
  const forwards = { ipv4: false, ipv6: false };

  async function forwardFor(host: NetworkHost, signal: AbortSignal): Promise<void> {
    for (const family of ['ipv4', 'ipv6'] as const) {
      if (forwards[family] || host[`${family}Address`] === undefined) continue;
      await enableForwarding(commands, family, signal);
      forwards[family] = true;
    }
  }

  async function observe(network: NetworkRef, signal: AbortSignal): Promise<NetworkObservation> {
    const ownerUid = await readText(ownerOf(network));
    // Read before the links, because a parent is recorded before it enters a container, and dropped after it is back.
    const lent = await nics.listLent(network);
    const links = await listLinks(commands, signal);
    const pieces = new Map<string, string>(ownerUid === '' ? [] : [[pieceIds.owner, ownerUid]]);
    for (const name of [...lent, ...(await nics.listLent(network))])
      pieces.set(pieceIds.parent + name, isThere);
    for (const [name, { linkinfo }] of links)
      pieces.set(
        pieceIds.parent + name,
        type === 'host-bridge' && linkinfo?.info_kind === 'bridge' ? isBridge : isThere,
      );
    if (type === 'routed') {
      const text = await commands.run({ program: 'ip', args: ['-json', 'netconf', 'show'] }, signal);
      const { forwardsIpv4, forwardsIpv6 } = parseForwarding(text);
      Object.assign(forwards, { ipv4: forwardsIpv4, ipv6: forwardsIpv6 });
    }
    return { ...(ownerUid === '' ? {} : { ownerUid }), pieces, hostIds: await nics.list(network) };
  }

  async function putPiece(network: NetworkSpec, { id }: NetworkComponent): Promise<void> {
    if (id === pieceIds.owner) {
      await mkdir(directoryOf(network), { recursive: true, mode: 0o700 });
      await replaceFile(ownerOf(network), network.uid, 0o600);
    } else {
      const lack = `this member has no ${type === 'host-bridge' ? 'bridge' : 'interface'} ${network.parent ?? ''}`;
      throw new HostError(
        'NotFound',
        `setting up network ${network.name}: ${lack}; create it, or choose another parent`,
      );
    }
  }

  return {
    type,
    observe,
    render: (spec) => render(type, spec),
    keep(spec) {
      // A physical parent leaves the host for its container.
      const parents = spec.parent === undefined || type === 'physical' ? [] : [expectLink(spec.parent)];
      enforceNetworkExpectations(commands, directoryOf(spec), spec, [parents]);
    },

    async apply(network, step, signal) {
      switch (step.action) {
        case 'putPiece':
          await putPiece(step.network, step.piece);
          return;
        case 'putHost':
          if (type === 'routed' && step.host.nic?.refusal === undefined) await forwardFor(step.host, signal);
          await nics.put(step.network, step.host, signal);
          return;
        case 'guardPorts':
          await nics.repair(network, step.ids, signal);
          return;
        case 'removeHost':
          await nics.remove(network, step.id, signal);
          return;
        case 'removePiece':
        case 'deleteNetwork':
          await removeLastNics(
            await nics.list(network),
            (id) => nics.remove(network, id, signal),
            clock,
            signal,
          );
          await enforcedHostStateOf(commands).release(directoryOf(network));
          await rm(directoryOf(network), { recursive: true, force: true });
      }
    },
  };
}

function render(type: ParentType, { uid, parent }: NetworkSpec): readonly NetworkComponent[] {
  const piece = (id: string, digest: string): NetworkComponent => ({ id, digest, text: '' });
  return [
    piece(pieceIds.owner, uid),
    ...(parent === undefined
      ? []
      : [piece(pieceIds.parent + parent, type === 'host-bridge' ? isBridge : isThere)]),
  ];
}
