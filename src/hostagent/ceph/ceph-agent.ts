import { secrets } from '../../api/builtin.ts';
import { decodeSecretText } from '../../api/formats/secret-text.ts';
import type { CephCluster } from '../../api/generated/ceph-cluster.ts';
import type { CephDisk } from '../../api/generated/ceph-disk.ts';
import type { Member, MemberStatusCeph } from '../../api/generated/member.ts';
import { members as resource } from '../../api/generated/resources.ts';
import { systemNamespace } from '../../api/names.ts';
import { cephKeysSecret, cephName } from '../../api/storage/ceph.ts';
import { describeError } from '../../base/describe-error.ts';
import { containsSubnet } from '../../base/net/subnets.ts';
import type { Informer } from '../../runtime/informer.ts';
import { commitStatus, uidOf, type AgentTools, type Reconcile } from '../shared/agent-tools.ts';
import { HostError } from '../exec/host-error.ts';
import { findOwnIp } from '../system/find-own-ip.ts';
import { createVersionReader } from '../system/program-versions.ts';
import type { CephHost, CephKeys } from './ceph-host.ts';
import type { Daemon, DaemonRevision } from './daemons.ts';
import { createDiskReconciler } from './reconcile-disks.ts';
import { describeMgrOrMds, describeMonitor } from './monitor.ts';
import { isSafeToRestartDaemon, readState } from './read-report.ts';

export interface CephAgentDeps extends AgentTools {
  readonly ceph: CephHost;
  readonly cephClusters: Informer<CephCluster>;
  readonly cephDisks: Informer<CephDisk>;
  readonly members: Informer<Member>;
}

interface Pass extends CephAgentDeps {
  readonly cluster: CephCluster;
  readonly member: Member;
  /** Filled in step by step, so that the progress made before a failure is still reported. */
  readonly report: MemberStatusCeph;
}

const lookEveryMs = 5_000;

/** Runs this member's daemons of the CephCluster, and reports their state in the Member. */
export function createCephAgent(deps: CephAgentDeps): Reconcile {
  const { ceph, cephClusters, cephDisks, memberName, members } = deps;
  const readVersion = createVersionReader(ceph.tools.commands);
  const reconcileDisks = createDiskReconciler(ceph);

  async function keep(pass: Pass, signal: AbortSignal): Promise<void> {
    const { cluster, report } = pass;
    const own = cephDisks.list().filter(({ spec }) => spec.member === memberName);
    // Deleted disks without an OSD are released first, so that a disk that was never prepared can be deleted
    // even if a later step fails.
    const held = await ceph.listOsds();
    const released = own.filter(
      (disk) => disk.metadata.deletionTimestamp !== undefined && !held.includes(uidOf(disk)),
    );
    report.disks = released.map((disk) => ({ uid: uidOf(disk), state: 'Released' }));
    report.monitor = await ceph.findMonitor();
    report.version = await readVersion('ceph', signal);
    const revision = await configure(pass, signal);
    if (report.version === undefined) {
      if (own.length === 0 && report.monitor === undefined && cluster.status?.founded === true) return;
      throw new HostError('NotSupported', 'Ceph is not installed; install the package muster-cloud');
    }
    const mayRestart = async (name: string): Promise<boolean> =>
      cluster.status?.restart === name &&
      readState(ceph.tools, signal).then(isSafeToRestartDaemon, () => false);
    const update = { revision, mayRestart };
    const ofSeat = await reconcileSeat(pass, update, signal);
    const wanted = own.filter((disk) => !released.includes(disk));
    const isFounded = cluster.status?.founded === true;
    const { daemons, disks } = await reconcileDisks(isFounded ? wanted : [], update, signal);
    report.disks.push(...disks);
    if (ofSeat.length + daemons.length > 0) report.daemons = [...ofSeat, ...daemons];
  }

  return async (_key, signal) => {
    const cluster = cephClusters.get(cephName);
    const member = members.get(memberName);
    // Ceph is left untouched while the API does not know the cluster or the member.
    if (cluster === undefined || member === undefined) return undefined;
    await cephDisks.synced;
    // A witness never joins Ceph. One that had joined before has no daemons, and only keeps its configuration current.
    const hasJoined = member.status?.ceph !== undefined;
    if (deps.isInWitnessMode?.() === true && !hasJoined) return { recheckMs: lookEveryMs };
    const pass: Pass = { ...deps, cluster, member, report: {} };
    const isEnding = cluster.status?.ending === true;
    try {
      if (!isEnding) await keep(pass, signal);
      else if ((await ceph.readFsid()) === uidOf(cluster)) await ceph.remove({ erasesDisks: true }, signal);
    } catch (error) {
      signal.throwIfAborted();
      pass.report.message = describeError(error);
    }
    const stored = members.get(memberName) ?? member;
    const told = isEnding && pass.report.message === undefined ? undefined : pass.report;
    await commitStatus(deps, resource, stored, { ceph: told }, signal);
    return { recheckMs: lookEveryMs };
  };
}

/** Writes Ceph's configuration. Returns a revision string, which changes when the daemons need a restart. */
async function configure(pass: Pass, signal: AbortSignal): Promise<string> {
  const { ceph, cluster, member, memberName, report } = pass;
  const { publicNetwork, clusterNetwork, config: options = {} } = cluster.spec;
  const publicAddress = findAddressIn(publicNetwork, member) ?? (await findOwnIp(member, signal));
  const clusterAddress = findAddressIn(clusterNetwork, member) ?? publicAddress;
  const monitors = (cluster.status?.monitors ?? []).map(({ address }) => address);
  const own = { publicAddress, clusterAddress, options };
  if (monitors.length > 0)
    await ceph.configure({ ...own, fsid: uidOf(cluster), monitors }, memberName, () =>
      fetchKeys(pass, signal),
    );
  if (report.version !== undefined) report.address = publicAddress;
  return JSON.stringify([publicAddress, clusterAddress, Object.entries(options).toSorted()]);
}

function findAddressIn(subnet: string | undefined, { status }: Member): string | undefined {
  if (subnet === undefined) return undefined;
  const found = status?.addresses?.find((address) => containsSubnet(subnet, address));
  if (found === undefined) throw new HostError('NotFound', `this host has no address in ${subnet}`);
  return found;
}

async function fetchKeys({ clusterApi }: Pass, signal: AbortSignal): Promise<CephKeys> {
  const secret = await clusterApi.get(secrets, { namespace: systemNamespace, name: cephKeysSecret }, signal);
  const [admin = '', mon = ''] = ['admin', 'mon'].map((name) => decodeSecretText(secret?.data?.[name]));
  if ([admin, mon].every((key) => /^[A-Za-z0-9+/]{38}==$/.test(key))) return { admin, mon };
  const advice = 'the members that run Ceph have them in ceph/mon.keyring of their data directories';
  throw new HostError(
    'NotFound',
    `the Secret ${cephKeysSecret} in ${systemNamespace} lacks the keys admin and mon; ${advice}`,
  );
}

async function reconcileSeat(
  { ceph, cluster, memberName, report }: Pass,
  update: DaemonRevision,
  signal: AbortSignal,
) {
  const { monitors = [], founded = false, report: seen } = cluster.status ?? {};
  const seat = monitors.find(({ member }) => member === memberName);
  const had = report.monitor;
  // The monitor is matched by name, because during a member's rename its entry briefly has the old member name.
  // It is also kept until Ceph has removed it from the monitor map.
  const isKept =
    monitors.some(({ name }) => name === had) || (founded && seen?.monitors?.includes(had ?? '') !== false);
  if (had !== undefined && !isKept) {
    await ceph.removeMonitor(had, signal);
    report.monitor = undefined;
  }
  if (seat === undefined) return [];
  const { tools } = ceph;
  const wanted: Daemon[] = [
    describeMonitor(tools, seat, { fsid: uidOf(cluster), isFirst: !founded }, signal),
  ];
  if (founded) wanted.push(describeMgrOrMds(tools, 'mgr', seat.name, signal));
  if (founded && (cluster.spec.fileSystem === true || seen?.fileSystem !== undefined))
    wanted.push(describeMgrOrMds(tools, 'mds', seat.name, signal));
  const states = [];
  for (const daemon of wanted) {
    const failed = (error: unknown) => {
      signal.throwIfAborted();
      return { name: `${daemon.kind}.${daemon.id}`, state: 'Failed', message: describeError(error) } as const;
    };
    states.push(await ceph.daemons.keep(daemon, update, signal).catch(failed));
  }
  report.monitor = await ceph.findMonitor();
  return states;
}
