import { basename, dirname } from 'node:path';
import type { KubernetesObject } from '../../api/meta.ts';
import { isOvn } from '../../api/network/ovn.ts';
import { formatKey, keyOf } from '../../api/resource.ts';
import { formatTruncatedList } from '../../base/format-truncated-list.ts';
import { type DriftOwner, enforcedHostStateOf } from '../drift/enforced-host-state.ts';
import { repairDrift } from '../network/repair-drift.ts';
import type { WantedTable } from '../drift/table-listing.ts';
import { type Service, watchServices } from '../exec/service.ts';
import type { HostAgentDeps } from '../agents/host-agent-deps.ts';
import type { AgentInformers } from '../shared/informers.ts';
import { ownerOfVolume, parseInstanceHostName } from '../shared/instance-names.ts';
import { networkInterfaceName } from '../shared/network-names.ts';
import { readMounts } from '../../base/read-mounts.ts';
import { isVolumeId, keyOfVolumeId } from '../shared/volume-id.ts';
import type { createLoops } from './create-loops.ts';
import { enqueueInstance } from './instance-loop.ts';

type Loops = ReturnType<typeof createLoops>;

/** The pause before a restart, so that a helper that exits right after its start is not restarted in a tight loop. */
const helperPauseMs = 500;
const mountsQuietMs = 500;

/** Repairs what others change on this host: records the Events, and wakes the reconcile that owns what has no direct fix. */
export async function runDriftLoop(
  deps: HostAgentDeps,
  informers: AgentInformers,
  loops: Loops,
  signal: AbortSignal,
): Promise<void> {
  const { clock, events, host, logger, memberName } = deps;
  if (host.hasKernel !== true) return;
  const member: DriftOwner = { kind: 'Member', name: memberName };

  function record(owner: DriftOwner, reason: string, text: string): void {
    const message = `member ${memberName} ${text}`;
    logger.warn({ owner, reason, message }, 'the host has drifted');
    const object = findObject(informers, owner, memberName);
    if (object !== undefined) events.record(object, 'Warning', reason, message);
  }

  function wake({ kind, name }: DriftOwner): void {
    if (kind === 'Network') loops.networks.queue.add(name);
    if (kind === 'Instance') enqueueInstance(loops.instances.queue, name);
    // The switch's end of a NIC belongs to its network.
    for (const network of informers.networks.list().filter(isOvn)) loops.networks.queue.add(keyOf(network));
    if (kind !== 'Member') return;
    for (const { queue } of [loops.bgp, loops.wireGuard]) queue.add(memberName);
    loops.ovn.queue.add('chassis');
    loops.ceph.queue.add('daemons');
    for (const zone of informers.zones.list()) loops.zones.queue.add(keyOf(zone));
  }

  function onHelperExit({ pidFile, program }: Service): void {
    const isOfNetwork = dirname(dirname(pidFile)) === host.places.networks;
    const owner: DriftOwner = isOfNetwork ? { kind: 'Network', name: basename(dirname(pidFile)) } : member;
    record(owner, 'HelperExited', `has lost its ${program} process, and starts it again`);
    clock.after(helperPauseMs, () => wake(owner));
  }

  function onTables(outcome: 'failed' | 'repaired', tables: readonly WantedTable[]): void {
    if (tables.length === 0) return;
    const say = (owner: DriftOwner, what: string): void =>
      outcome === 'repaired'
        ? record(
            owner,
            'Repaired',
            `has restored ${what}, which another program had changed; traffic was dropped or unfiltered until then`,
          )
        : record(
            owner,
            'RepairFailed',
            `cannot restore ${what}; until it can, traffic is dropped or unfiltered`,
          );
    say(member, `the nftables rules in ${formatTruncatedList(tables.map(({ name }) => name))}`);
    for (const owner of listTableOwners(deps, informers, tables)) {
      say(owner, 'its nftables rules');
      if (outcome === 'failed') wake(owner);
    }
  }

  watchServices(clock, dirname(host.places.networks), onHelperExit, signal);
  await repairDrift(
    {
      ...deps,
      commands: host.commands,
      onTables,
      onMissing: wake,
      onRepaired: (owner, what) =>
        record(owner, 'Repaired', `has restored what was changed on its host: ${formatTruncatedList(what)}`),
      onFailed: (owner, what) => record(owner, 'RepairFailed', `cannot restore ${formatTruncatedList(what)}`),
      onMounts: createUnmountWatch(deps, loops),
    },
    signal,
  );
}

function findObject(
  informers: AgentInformers,
  { kind, name }: DriftOwner,
  memberName: string,
): KubernetesObject | undefined {
  if (kind === 'Member') return informers.members.get(memberName);
  if (kind === 'Network') return informers.networks.get(name);
  const instance = parseInstanceHostName(name);
  return instance && informers.instances.get(formatKey(instance));
}

function listTableOwners(
  { host }: HostAgentDeps,
  { networks }: AgentInformers,
  tables: readonly WantedTable[],
): readonly DriftOwner[] {
  const state = enforcedHostStateOf(host.commands);
  const links = new Set(tables.flatMap((table) => table.links));
  const bridges = new Set(
    tables.map(({ name }) => name.slice(name.indexOf('.') + 1).replace(/_policy$/, '')),
  );
  return [
    ...networks
      .list()
      .map(keyOf)
      .filter((name) => bridges.has(networkInterfaceName(name)))
      .map((name) => ({ kind: 'Network', name }) as const),
    ...state
      .select(({ link = '' }) => links.has(link))
      .flatMap((key) => state.ownerOf(key) ?? [])
      .filter(({ kind }) => kind === 'Instance'),
  ];
}

/** Returns a function to call when the mount table changes. It wakes the pool or the instance that has lost a mount. */
function createUnmountWatch({ clock, host }: HostAgentDeps, loops: Loops): () => void {
  const prefix = `${host.places.pools}/`;
  let known: ReadonlySet<string> = new Set();
  let isScheduled = false;

  async function compare(): Promise<void> {
    isScheduled = false;
    const mounts = await readMounts().catch(() => []);
    const present = new Set(
      mounts.map(({ directory }) => directory).filter((path) => path.startsWith(prefix)),
    );
    for (const path of known.difference(present)) {
      if (dirname(path) === host.places.pools) loops.pools.queue.add(basename(path));
      else if (isVolumeId(basename(path))) loops.volumes.queue.add(keyOfVolumeId(basename(path)));
      else enqueueInstance(loops.instances.queue, ownerOfVolume(basename(path)));
    }
    known = present;
  }

  void compare();
  return () => {
    if (!isScheduled) clock.after(mountsQuietMs, () => void compare());
    isScheduled = true;
  };
}
