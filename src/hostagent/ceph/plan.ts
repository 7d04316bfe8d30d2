import { isTrue } from '../../api/conditions.ts';
import type { CephCluster } from '../../api/generated/ceph-cluster.ts';
import type { CephDisk } from '../../api/generated/ceph-disk.ts';
import type { Member } from '../../api/generated/member.ts';
import { isForceRemoved } from '../../api/healing/is-given-up.ts';
import { defaultCephReplicas, findCephDiskShortage, isMajority } from '../../api/storage/ceph.ts';
import { fileSystemName, summarizeCephState, type CephState, type OsdMap } from './read-report.ts';

/** The arguments of one `ceph` command. */
export type CephCommandArgs = readonly string[];

export interface ReplicationLayout {
  readonly copies: number;
  readonly failureDomain: 'Disk' | 'Member';
}

const rules = { Disk: 'muster_by_disk', Member: 'replicated_rule' };
/** The defaults of a new Ceph cluster. */
const firstLayout: ReplicationLayout = { copies: 3, failureDomain: 'Member' };
const replicated = 1;

export function readReplicationLayout({ status }: CephCluster): ReplicationLayout | undefined {
  const { copies, failureDomain } = status?.report ?? {};
  return copies === undefined || failureDomain === undefined ? undefined : { copies, failureDomain };
}

/** Returns the most redundant layout that the working disks allow. Redundancy drops only if the spec asks for fewer copies. */
export function chooseReplicationLayout(
  cluster: CephCluster,
  disks: readonly CephDisk[],
  state: CephState,
): ReplicationLayout | undefined {
  const before = readReplicationLayout(cluster);
  const up = new Set(state.osdmap.osds.filter((osd) => osd.up === 1 && osd.in === 1).map(({ uuid }) => uuid));
  const working = disks.filter(
    ({ metadata }) => metadata.deletionTimestamp === undefined && up.has(metadata.uid ?? ''),
  );
  if (working.length === 0 && before === undefined) return undefined;
  const hosts = new Set(working.map(({ spec }) => spec.member)).size;
  const wasByMember = before?.failureDomain === 'Member';
  const possible = Math.max(before?.copies ?? 0, wasByMember ? hosts : working.length);
  const copies = Math.min(cluster.spec.copies ?? defaultCephReplicas, possible);
  return { copies, failureDomain: wasByMember || (hosts > 1 && hosts >= copies) ? 'Member' : 'Disk' };
}

/** Sets the defaults for pools that are created later. */
export function planPoolDefaults(
  { copies, failureDomain }: ReplicationLayout,
  state: CephState,
): readonly CephCommandArgs[] {
  const rule = state.crushmap.rules.find(({ rule_name: name }) => name === rules[failureDomain]);
  if (rule === undefined) return [];
  return [
    ['config', 'set', 'global', 'osd_pool_default_crush_rule', String(rule.rule_id)],
    ['config', 'set', 'global', 'osd_pool_default_size', String(copies)],
  ];
}

export function planCrushRule(
  { failureDomain }: ReplicationLayout,
  { crushmap }: CephState,
): readonly CephCommandArgs[] {
  const name = rules[failureDomain];
  if (crushmap.rules.some((rule) => rule.rule_name === name)) return [];
  return [
    ['osd', 'crush', 'rule', 'create-replicated', name, 'default', failureDomain === 'Disk' ? 'osd' : 'host'],
  ];
}

/** Applies the layout to existing pools. A pool keeps a size or rule that an operator has changed. */
export function planPools(
  layout: ReplicationLayout,
  { crushmap, osdmap }: CephState,
  before = firstLayout,
): readonly CephCommandArgs[] {
  const formerRule = crushmap.rules.find(
    ({ rule_name: name }) => name === rules[before.failureDomain],
  )?.rule_id;
  return osdmap.pools
    .filter(({ type }) => type === replicated)
    .flatMap(({ pool_name: name, size, crush_rule: rule }) => {
      const set = ['osd', 'pool', 'set', name];
      const isRuleDue = rule === formerRule && layout.failureDomain !== before.failureDomain;
      const isSizeDue = size === before.copies && size !== layout.copies;
      return [
        ...(isRuleDue ? [[...set, 'crush_rule', rules[layout.failureDomain]]] : []),
        ...(isSizeDue ? [[...set, 'size', String(layout.copies), '--yes-i-really-mean-it']] : []),
      ];
    });
}

/** Returns the commands that can be sent without reading Ceph's state again. */
export function planCephCommands(
  cluster: CephCluster,
  disks: readonly CephDisk[],
  state: CephState,
): readonly CephCommandArgs[] {
  // Marking an OSD out while its data has nowhere to go would leave that data degraded or unavailable.
  const hasPlaces = findCephDiskShortage(cluster, disks) === undefined;
  const outs = listLeavingOsds(disks, state.osdmap).flatMap(({ id, isIn, mayHoldData }) =>
    isIn && (hasPlaces || !mayHoldData)
      ? [
          ['osd', 'crush', 'reweight', `osd.${id}`, '0'],
          ['osd', 'out', `osd.${id}`],
        ]
      : [],
  );
  return [...planMonitors(cluster, state), ...outs, ...planFileSystem(cluster, state), ...planRelease(state)];
}

/**
 * Keeps Ceph from marking out the disks of members that are still starting. Ownership of the flag is recorded before it is
 * set and dropped after it is unset, so that it is never left behind, and an operator's own flag is never touched.
 */
export function planNoout(
  { status }: CephCluster,
  { osdmap }: CephState,
): { readonly orders: readonly CephCommandArgs[]; readonly ownsNoout: true | undefined } {
  const isSet = osdmap.flags?.split(',').includes('noout') === true;
  const isWanted = status?.awaitsMembers === true;
  const isOwned = status?.report?.ownsNoout === true;
  const orders = isOwned && isWanted !== isSet ? [['osd', isWanted ? 'set' : 'unset', 'noout']] : [];
  return { orders, ownsNoout: (isSet ? isOwned : isWanted) || undefined };
}

export interface LeavingOsd {
  readonly id: number;
  readonly isIn: boolean;
  readonly isUp: boolean;
  readonly mayHoldData: boolean;
}

/** Returns the OSDs whose CephDisks are being deleted. */
export function listLeavingOsds(disks: readonly CephDisk[], { osds }: OsdMap): readonly LeavingOsd[] {
  const deleted = disks.filter(({ metadata }) => metadata.deletionTimestamp !== undefined);
  return deleted.flatMap(({ metadata }) => {
    const osd = osds.find(({ uuid }) => uuid === metadata.uid);
    if (osd === undefined) return [];
    return [
      {
        id: osd.osd,
        isIn: osd.in === 1,
        isUp: osd.up === 1,
        mayHoldData: osd.up_from > 0 && !isForceRemoved(metadata),
      },
    ];
  });
}

/** Whether the member is online and reports a daemon for the OSD. Ceph shows an OSD as down until it has booted. */
export function hasOsdDaemon(member: Member | undefined, id: number): boolean {
  const daemons = member?.status?.ceph?.daemons ?? [];
  return isTrue(member?.status, 'Online') && daemons.some(({ name }) => name === `osd.${id}`);
}

function planMonitors({ status }: CephCluster, state: CephState): readonly CephCommandArgs[] {
  const { monitors, quorum } = summarizeCephState(state);
  const seated = new Set(status?.monitors?.map(({ name }) => name));
  const unwanted = monitors.filter((name) => !seated.has(name));
  // A monitor is removed only if a quorum remains, because the list in the status may come from a backup.
  const isSafe = (name: string): boolean =>
    isMajority(quorum.filter((one) => one !== name).length, monitors.length - 1);
  const name = unwanted.find(isSafe);
  return name === undefined ? [] : [['mon', 'remove', name]];
}

function planFileSystem(cluster: CephCluster, { fsmap }: CephState): readonly CephCommandArgs[] {
  const isMade = fsmap.filesystems.some(({ mdsmap }) => mdsmap.fs_name === fileSystemName);
  if (cluster.spec.fileSystem !== true || isMade || readReplicationLayout(cluster) === undefined) return [];
  const pools = ['meta', 'data'].map((part) => `cephfs.${fileSystemName}.${part}`);
  return [...pools.map((pool) => ['osd', 'pool', 'create', pool]), ['fs', 'new', fileSystemName, ...pools]];
}

/** Scrubs inconsistent groups again. After errors from a failing disk, they stay marked until the next scrub, a week later. */
export function planScrubs({ health }: CephState): readonly CephCommandArgs[] {
  return (health.checks['PG_DAMAGED']?.detail ?? []).flatMap(({ message }) => {
    const group = /^pg (\d+\.[0-9a-f]+) is active\+clean\+inconsistent,/.exec(message)?.[1];
    return group === undefined ? [] : [['pg', 'deep-scrub', group]];
  });
}

/** The last step of an upgrade, which Ceph asks for when all OSDs run the new release. */
function planRelease({ health }: CephState): readonly CephCommandArgs[] {
  const said = health.checks['OSD_UPGRADE_FINISHED']?.summary.message ?? '';
  const release = /^all OSDs are running ([a-z]+) or later/.exec(said)?.[1];
  return release === undefined ? [] : [['osd', 'require-osd-release', release]];
}
