import { mkdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { logicalPortName } from '../../../api/network/ovn.ts';
import { isAccessible } from '../../../base/is-accessible.ts';
import { replaceFile } from '../../../base/replace-file.ts';
import { HostError } from '../../exec/host-error.ts';
import { listDirectory } from '../../exec/list-directory.ts';
import { readText } from '../../exec/read-text.ts';
import { listTables } from '../../ovn/host-network.ts';
import { formatExternalIds, integrationBridge, type Switch } from '../../ovn/open-switch.ts';
import type { OvnHost } from '../../ovn/ovn-host.ts';
import type { NetworkDriver, NetworkHost, NetworkRef, NetworkSpec } from '../driver.ts';
import { createNicPortFilter } from '../port-filter.ts';
import { portScriptCommand, putPortScript, removePortScript } from '../port-script.ts';
import { loadRules } from '../../drift/nft-table.ts';
import { listLinks } from '../../system/list-links.ts';
import { buildSplice, buildSpliceScript, receivingChain, ovsPortNameOf } from './port-splice.ts';

export interface OvnDriverDeps {
  readonly ovn: OvnHost;
  /** Holds one directory per network, with its owner and ports. */
  readonly directory: string;
  readonly portsDirectory: string;
}

/** The network itself is in OVN's databases. A host has only its ports, on the chassis that all OVN networks share. */
export function createOvnDriver(deps: OvnDriverDeps): NetworkDriver {
  const { ovn } = deps;
  const ports = new OvnPorts(deps);
  const ownerFile = ({ name }: NetworkRef): string => join(deps.directory, name, 'owner');
  return {
    type: 'ovn',
    findWait({ mtu }) {
      const { state } = ovn;
      if (state.kind === 'failed') throw new HostError('NotSupported', `starting OVN: ${state.message}`);
      if (state.kind !== 'up') return state.message;
      if (mtu <= state.largestMtu) return undefined;
      const remedy = `set spec.bridge.mtu to ${state.largestMtu}, or raise the MTU of the hosts`;
      throw new HostError(
        'NotSupported',
        `packets of ${mtu} bytes do not fit in this member's tunnels; ${remedy}`,
      );
    },
    render: ({ uid }) => [{ id: 'owner', text: uid, digest: uid }],
    async observe(network) {
      const ownerUid = await readText(ownerFile(network));
      const hostIds = await ports.list(network);
      return ownerUid === ''
        ? { pieces: new Map(), hostIds }
        : { ownerUid, pieces: new Map([['owner', ownerUid]]), hostIds };
    },
    async apply(network, step, signal) {
      switch (step.action) {
        case 'putPiece':
          await mkdir(ports.directoryOf(network), { recursive: true, mode: 0o700 });
          await replaceFile(ownerFile(network), step.piece.text);
          return;
        case 'putHost':
          return ports.put(step.network, step.host, signal);
        case 'guardPorts':
          return ports.repair(step.ids, signal);
        case 'removeHost':
          return ports.remove(network, step.id, signal);
        case 'removePiece':
        case 'deleteNetwork':
          for (const id of await ports.list(network)) await ports.remove(network, id, signal);
          if ((await ports.list(network)).length > 0)
            throw new HostError('InUse', 'instance NICs are attached to it');
          await rm(join(deps.directory, network.name), { recursive: true, force: true });
      }
    },
  };
}

interface AddedPort {
  readonly end: string;
  readonly logicalPort: string;
  readonly mtu: number;
  /** The digest of the port's rules. */
  readonly digest: string;
}

class OvnPorts {
  readonly #deps: OvnDriverDeps;
  readonly #guard;
  /** The ports that this process has added to the switch, so that most reconciles run no command for them. */
  readonly #added = new Map<string, AddedPort>();

  constructor(deps: OvnDriverDeps) {
    this.#deps = deps;
    this.#guard = createNicPortFilter(deps.ovn.tools.commands, deps.portsDirectory);
  }

  directoryOf({ name }: NetworkRef): string {
    return join(this.#deps.directory, name, 'ports');
  }

  async list(network: NetworkRef): Promise<readonly string[]> {
    return (await listDirectory(this.directoryOf(network))).filter((name) => !name.endsWith('.new'));
  }

  async put(network: NetworkSpec, host: NetworkHost, signal: AbortSignal): Promise<void> {
    const { id } = host;
    const note = join(this.directoryOf(network), id);
    const isNoted = await isAccessible(note);
    if (!isNoted) await replaceFile(note, '');
    const end = ovsPortNameOf(id, await this.#openSwitch(signal));
    const rules = buildSplice(host, end);
    await this.#guard.put(network, id, rules, signal);
    await putPortScript(this.#deps.portsDirectory, id, buildSpliceScript(id, end));
    const port = { end, logicalPort: logicalPortName(network, id), mtu: network.mtu, digest: rules.digest };
    const known = this.#added.get(id);
    if (!isNoted || known?.logicalPort !== port.logicalPort || known.mtu !== port.mtu)
      await this.#add(id, port, signal);
    this.#added.set(id, port);
  }

  /** Restores the ports after the host's rules were flushed, or the switch has recreated its interfaces. */
  async repair(ids: readonly string[], signal: AbortSignal): Promise<void> {
    if (ids.length === 0) return;
    const { ovn, portsDirectory } = this.#deps;
    const { commands } = ovn.tools;
    const [links, tables] = await Promise.all([listLinks(commands, signal), listTables(commands, signal)]);
    for (const id of ids) {
      const port = this.#added.get(id);
      if (port === undefined) continue;
      const end = links.get(port.end);
      const isOut = port.end === id ? end !== undefined && end.master === undefined : end === undefined;
      // The switch does not recreate an interface of its own that was deleted.
      if (isOut && end === undefined)
        await (await this.#openSwitch(signal)).change([['--if-exists', 'del-port', port.end]], signal);
      if (isOut) await this.#add(id, port, signal);
      const isWhole = end?.flags.includes('UP') === true && tables.get(`netdev muster.${id}`) === port.digest;
      if (isWhole || !links.has(id)) continue;
      try {
        await loadRules(commands, await readText(join(portsDirectory, id)), signal);
        await commands.run(portScriptCommand(portsDirectory, id), signal);
      } catch (error) {
        // The interface may have disappeared with its instance in the meantime.
        if ((await listLinks(commands, signal)).has(id)) throw error;
      }
    }
  }

  /** Does nothing while the instance's interface still exists. */
  async remove(network: NetworkRef, id: string, signal: AbortSignal): Promise<void> {
    const { ovn, portsDirectory } = this.#deps;
    const vswitch = (await isAccessible(ovn.tools.directory)) ? await this.#openSwitch(signal) : undefined;
    const end = vswitch === undefined ? id : ovsPortNameOf(id, vswitch);
    const found = await vswitch?.change(
      [['--if-exists', 'get', 'Interface', end, 'external_ids:iface-id']],
      signal,
    );
    // A NIC that has moved to another network keeps its name, so the port and the files with that name may
    // belong to the other network.
    const isOthers = (found ?? '').trim() !== '' && found?.includes(logicalPortName(network, id)) !== true;
    if (!isOthers) {
      const isSpliced = (await readText(join(portsDirectory, id))).includes(receivingChain);
      if (isSpliced && (await listLinks(ovn.tools.commands, signal)).has(id)) return;
      this.#added.delete(id);
      await vswitch?.change([['--if-exists', 'del-port', end]], signal);
      if (isSpliced) await removePortScript(portsDirectory, id);
      if (isSpliced && !(await this.#guard.remove(network, id, signal))) return;
    }
    await rm(join(this.directoryOf(network), id), { force: true });
  }

  /** The switch attaches an interface with this name whenever one appears. */
  async #add(id: string, { end, logicalPort, mtu }: AddedPort, signal: AbortSignal): Promise<void> {
    const own = end === id ? [] : ['type=internal', `mtu_request=${mtu}`];
    const settings = [...own, ...formatExternalIds({ 'iface-id': logicalPort })];
    const commands = [
      ['--may-exist', 'add-port', integrationBridge, end],
      ['set', 'Interface', end, ...settings],
    ];
    await (await this.#openSwitch(signal)).change(commands, signal);
  }

  async #openSwitch(signal: AbortSignal): Promise<Switch> {
    const { ovn } = this.#deps;
    return ovn.state.kind === 'up' ? ovn.state.vswitch : ovn.openSwitch(signal);
  }
}
