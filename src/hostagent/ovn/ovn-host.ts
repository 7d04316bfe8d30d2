import { mkdir, rm } from 'node:fs/promises';
import { geneveOverheadBytes } from '../../api/defaults.ts';
import type { MemberStatusOvn } from '../../api/generated/member.ts';
import { describeError } from '../../base/describe-error.ts';
import { isAccessible } from '../../base/is-accessible.ts';
import { canonicalIp } from '../../base/net/canonical-ip.ts';
import { readOnce } from '../../base/read-once.ts';
import { KeyedMutex } from '../../base/keyed-mutex.ts';
import { enforcedHostStateOf } from '../drift/enforced-host-state.ts';
import { loadModule } from '../exec/load-module.ts';
import { HostError } from '../exec/host-error.ts';
import { dropTable, loadRules } from '../drift/nft-table.ts';
import { listLinks } from '../system/list-links.ts';
import { reconcileChassis, removeChassis, type DesiredChassis } from './chassis.ts';
import { findProgram } from '../exec/find-program.ts';
import { findDaemon, stopDaemon, type OvnTools } from './daemons.ts';
import { removeDatabases } from './databases.ts';
import { listTables, enforceTableIfLoaded } from './host-network.ts';
import { HostSwitchWatch } from './host-switch-watch.ts';
import {
  findHostSwitch,
  hostsDirectory,
  ensureOwnSwitch,
  switchDaemons,
  type Switch,
} from './open-switch.ts';
import { ensureProbeBridge, probeBridge, removeProbeBridge } from './probe-bridge.ts';
import {
  buildTunnelRoute,
  buildTunnelGuard,
  tunnelRedirectTable,
  guardTable,
  createTunnelRoute,
  tunnelBridge,
  expectTunnelRoute,
} from './tunnels.ts';
import { reconcileUplinks, type Uplink } from './uplinks.ts';

export interface DesiredHost extends Omit<DesiredChassis, 'mappings'> {
  readonly tunnelAddresses: readonly string[];
  readonly uplinks: readonly Uplink[];
}

/** The chassis state that this host's OVN networks depend on. */
export type ChassisState =
  | { readonly kind: 'waiting' | 'failed'; readonly message: string }
  /** `revision` changes when the networks' ports may need repair. */
  | {
      readonly kind: 'up';
      readonly vswitch: Switch;
      readonly largestMtu: number;
      readonly probeAddress?: string | undefined;
      readonly revision: string;
    };

/** This host as an OVN chassis. Only the OVN agent changes it; the network driver reads `state`. */
export class OvnHost {
  readonly tools: OvnTools;
  state: ChassisState = { kind: 'waiting', message: 'waiting for OVN to start' };
  #guardsLoaded = 0;
  readonly #hostSwitch: HostSwitchWatch;
  readonly #turns = new KeyedMutex();
  readonly #hasModule: () => Promise<boolean>;

  constructor(tools: OvnTools) {
    this.tools = tools;
    this.#hostSwitch = new HostSwitchWatch(tools.clock, hostsDirectory);
    this.#hasModule = readOnce(
      async () =>
        (await loadModule(tools.commands, 'openvswitch', new AbortController().signal)) !== 'missing',
    );
  }

  /** Throws if a required program is missing. */
  async prepare(): Promise<void> {
    for (const program of ['ovs-vswitchd', 'ovn-controller']) {
      if ((await findProgram(program)) !== undefined) continue;
      const remedy = 'install the packages openvswitch-switch and ovn-host, and on three members ovn-central';
      throw new HostError('NotSupported', `${program} is missing; ${remedy}`);
    }
    await mkdir(this.tools.directory, { recursive: true, mode: 0o700 });
  }

  async keep(desired: DesiredHost, signal: AbortSignal): Promise<MemberStatusOvn> {
    const { tools } = this;
    const { commands } = tools;
    const address = desired.tunnelAddress;
    const vswitch = await this.openSwitch(signal);
    const [links, tables] = await Promise.all([listLinks(commands, signal), listTables(commands, signal)]);
    const underlay = links
      .values()
      .filter(({ ifname }) => ifname !== tunnelBridge)
      .find(({ addr_info: own = [] }) =>
        own.some(({ local = '' }) => local !== '' && canonicalIp(local) === address),
      );
    if (underlay === undefined) {
      const remedy = 'set one of its addresses in spec.ovn.tunnelAddress of the Member';
      throw new HostError(
        'NotFound',
        `using ${address} as the tunnel endpoint: this host does not have that address; ${remedy}`,
      );
    }
    const guard = buildTunnelGuard(desired.tunnelAddresses);
    if (!enforceTableIfLoaded(commands, tables, guard)) await loadRules(commands, guard.text, signal);
    // A missing guard table means that the host's nftables ruleset was flushed, so the ports' rules must be reloaded too.
    if (!tables.has(guard.name)) this.#guardsLoaded += 1;
    const isUserspace = vswitch.datapathType === 'netdev';
    if (isUserspace) {
      const kept = enforcedHostStateOf(commands);
      const isLoaded = enforceTableIfLoaded(
        commands,
        tables,
        buildTunnelRoute({ address, underlay }, links, vswitch),
      );
      if (!isLoaded || kept.listMissing().has(tunnelRedirectTable)) {
        await kept.auditAndSuspend(tunnelRedirectTable, signal);
        await createTunnelRoute(tools, vswitch, { address, underlay }, signal);
      }
      const owner = { kind: 'Member', name: 'ovn' } as const;
      kept.keep(tunnelRedirectTable, { owner, groups: expectTunnelRoute(address), version: address });
      await kept.recheck(owner, signal);
    }
    const { working, mappings, problems } = await reconcileUplinks(
      { commands, vswitch, links, tables },
      desired.uplinks,
      signal,
    );
    const chassis = await reconcileChassis(tools, vswitch, { ...desired, mappings }, signal);
    const largestMtu = underlay.mtu - geneveOverheadBytes - (address.includes(':') ? 20 : 0);
    const messages = [...problems];
    const probeAddress = await ensureProbeBridge(
      { commands, vswitch, link: links.get(probeBridge) },
      { ...desired, largestMtu },
      signal,
    ).catch((error: unknown) => void messages.push(`cannot probe its tunnels: ${describeError(error)}`));
    this.state = {
      kind: 'up',
      probeAddress,
      vswitch,
      largestMtu,
      revision: `${vswitch.pid} ${this.#guardsLoaded} ${largestMtu} ${probeAddress ?? ''}`,
    };
    return {
      chassis,
      datapath: isUserspace ? 'Userspace' : 'Kernel',
      tunnelAddress: address,
      uplinks: [...working],
      message: messages.length === 0 ? undefined : messages.join('; '),
    };
  }

  /**
   * Starts a switch if none runs. Throws `Busy` while the host's own is restarting, unless the switch is needed
   * only briefly.
   */
  openSwitch(signal: AbortSignal, { isTemporary = false } = {}): Promise<Switch> {
    const open = async (): Promise<Switch> => {
      const hasModule = await this.#hasModule();
      const hosts = await findHostSwitch(this.tools, hasModule);
      if (hosts !== undefined) {
        this.#hostSwitch.noteRunning();
        return hosts;
      }
      const hasOwn = (await findDaemon(this.tools, 'vswitchd')) !== undefined;
      if (!isTemporary && !hasOwn && (await this.#hostSwitch.isExpectedBack()))
        throw new HostError(
          'Busy',
          'opening the switch: waiting for the service openvswitch-switch to come back',
        );
      return ensureOwnSwitch(this.tools, hasModule, signal);
    };
    return this.#turns.take('switch', signal, open);
  }

  /** The directory is removed last, because its presence signals that there may be something left to remove. */
  async remove(signal: AbortSignal): Promise<void> {
    const { tools } = this;
    const { commands, directory } = tools;
    this.state = { kind: 'waiting', message: 'waiting for OVN to start' };
    if (!(await isAccessible(directory))) return;
    for (const key of [tunnelRedirectTable, probeBridge]) await enforcedHostStateOf(commands).release(key);
    // The switch's interfaces outlive its daemons, so the switch is started temporarily to remove them.
    if ((await findProgram('ovs-vswitchd')) !== undefined) {
      const vswitch = await this.openSwitch(signal, { isTemporary: true });
      await removeChassis(tools, vswitch, signal);
      await removeProbeBridge(vswitch, signal);
      await reconcileUplinks(
        { commands, vswitch, links: await listLinks(commands, signal), tables: new Map() },
        [],
        signal,
      );
      await vswitch.change([['--if-exists', 'del-br', tunnelBridge]], signal);
    }
    for (const name of ['controller', ...switchDaemons]) await stopDaemon(tools, name, signal);
    await loadRules(commands, dropTable(guardTable) + dropTable(tunnelRedirectTable), signal);
    await removeDatabases(tools, signal);
    await rm(directory, { recursive: true, force: true });
  }
}
