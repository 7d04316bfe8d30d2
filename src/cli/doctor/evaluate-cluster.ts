import { rotationCondition, memberRotationCondition } from '../../api/cluster/authority.ts';
import {
  isMemberFailing,
  isWaitingForHost,
  memberStateOf,
  reachableCondition,
  withoutPending,
} from '../../api/cluster/member-state.ts';
import { withoutWitnesses } from '../../api/cluster/witness.ts';
import {
  findCondition,
  type ObjectWithConditions,
  clockCondition,
  degradedCondition,
} from '../../api/conditions.ts';
import type { BackupSchedule } from '../../api/generated/backup-schedule.ts';
import type { CephCluster } from '../../api/generated/ceph-cluster.ts';
import type { CephDisk } from '../../api/generated/ceph-disk.ts';
import type { Cluster } from '../../api/generated/cluster.ts';
import type { Instance } from '../../api/generated/instance.ts';
import type { Member } from '../../api/generated/member.ts';
import { mayHaveUnreportedStrays, straysCondition } from '../../api/healing/strays.ts';
import type { Network } from '../../api/generated/network.ts';
import type { PlacementGroup } from '../../api/generated/placement-group.ts';
import type { Replicator } from '../../api/generated/replicator.ts';
import type { StoragePool } from '../../api/generated/storage-pool.ts';
import { isMemberOffline } from '../../api/healing/is-member-offline.ts';
import { survivableCondition } from '../../api/healing/survivable.ts';
import {
  type StartBlocker,
  findStartBlocker,
  readReportedProblem,
} from '../../api/instance/start-blocker.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import { listNetworkProblems } from '../../api/network/network-problems.ts';
import { keyOf, keyInNamespaceOf } from '../../api/resource.ts';
import { isProblem, statusSummaryOf } from '../../api/status-summary.ts';
import { systemClock } from '../../base/clock.ts';
import { evaluateEncryption } from './evaluate-encryption.ts';
import { evaluateManifests, evaluateOverruled } from './evaluate-manifests.ts';
import { evaluateSettings } from './evaluate-settings.ts';
import { evaluateWitnesses } from './evaluate-witnesses.ts';
import { bad, good, warning, type Finding } from './finding.ts';
import { evaluatePlacementGroups } from './evaluate-placement-groups.ts';
import { evaluateCeph } from './evaluate-ceph.ts';
import { evaluateBackups, evaluateUpgrade, evaluateFeatureLevelHold } from './evaluate-maintenance.ts';
import type { InstanceSet } from '../../api/generated/instance-set.ts';
import { confineError } from '../../base/confine-error.ts';

export interface ClusterFacts {
  readonly sets?: readonly InstanceSet[];
  readonly placementGroups?: readonly PlacementGroup[];
  /** The member that responded has no quorum, so all objects may be stale. */
  readonly lacksQuorum?: boolean;
  readonly cluster: Cluster | undefined;
  readonly members: readonly Member[];
  readonly instances: readonly Instance[];
  readonly ceph?: CephCluster | undefined;
  readonly cephDisks?: readonly CephDisk[];
  readonly pools?: readonly StoragePool[];
  readonly networks?: readonly Network[];
  readonly replicators?: readonly Replicator[];
  readonly backups?: { readonly schedules: readonly BackupSchedule[]; readonly nowMs: number };
  /** Pools, networks, images, links, Git repositories, and the volumes that are not ready. */
  readonly others: readonly ObjectWithConditions[];
  /** Each reachable member's clock minus this host's, by name. */
  readonly clockSkewMs: ReadonlyMap<string, number>;
  /** The members that are unreachable from this host, with the reason. */
  readonly unreachable: ReadonlyMap<string, string>;
}

const skewLimitMs = 5_000; // the skew at which LXD warns
const namedAtMost = 10;

export const quorumHelp =
  'start the voters that are down, or fix the network between them; if they are permanently lost: musterd cluster recover-from-quorum-loss';

export function evaluateCluster(reading: ClusterFacts): readonly Finding[] {
  if (reading.lacksQuorum === true) return evaluateWithoutQuorum(reading);
  const hosts = withoutWitnesses(withoutPending(reading.members));
  const findings = [
    evaluateQuorum(reading),
    ...evaluateWitnesses(reading.members),
    ...evaluateAuthority(reading),
    ...evaluateAcme(reading),
    ...evaluateSettings(reading),
    ...reading.members.map((member) => evaluateMember(member, reading)),
    ...reading.members.flatMap(evaluateDisk),
    ...reading.members.flatMap(evaluateAddresses),
    ...reading.members.flatMap(evaluateStrays),
    ...reading.members.flatMap(evaluateManifests),
    ...evaluateCeph(reading.ceph, reading.cephDisks ?? [], hosts.length),
    ...evaluateZfs(reading.pools ?? [], hosts),
    ...evaluateEncryption(reading.members, reading.pools ?? []),
    ...evaluateNetworks(reading.networks ?? []),
    ...evaluateEach(reading.replicators ?? [], evaluateReplicator),
    ...(reading.backups === undefined
      ? []
      : evaluateBackups(reading.backups.schedules, reading.backups.nowMs)),
    ...evaluateEach([...reading.instances, ...(reading.sets ?? [])], evaluateSurvivable),
    ...evaluatePlacementGroups(reading.placementGroups ?? []),
    ...evaluateFeatureLevelHold(reading.cluster, reading.members),
    ...evaluateUpgrade(reading.cluster, reading.members),
    ...evaluateEach(reading.others, evaluateHealth),
    ...evaluateEach(reading.others, evaluateOverruled),
  ];
  return [...findings, ...evaluateObjects(reading, findings)];
}

/** An object that cannot be checked is a finding of its own. */
function evaluateEach<T extends ObjectWithConditions>(
  objects: readonly T[],
  evaluate: (object: T) => readonly Finding[],
): readonly Finding[] {
  return objects.flatMap((object) =>
    confineError(
      object,
      () => evaluate(object),
      (problem) => [warnOf(object, `it cannot be checked: ${problem}`)],
    ),
  );
}

/** Ignores the objects' status, which predates the loss of quorum and may look healthy. */
function evaluateWithoutQuorum({ members, unreachable }: ClusterFacts): readonly Finding[] {
  const voters = members.filter(({ status }) => status?.databaseRole === 'voter');
  const names = voters.map(({ metadata }) => metadata.name).join(', ');
  return [
    bad(
      'database',
      `the member that answered cannot reach a quorum of the voters (${names}), so writes fail`,
      quorumHelp,
    ),
    ...Array.from(unreachable, ([name, problem]) =>
      bad(`member ${name}`, `does not answer: ${problem}`, `read the log of musterd on ${name}`),
    ),
    ...members.flatMap(evaluateDisk),
  ];
}

function evaluateQuorum({ cluster, members }: ClusterFacts): Finding {
  const voters = members.filter(({ status }) => status?.databaseRole === 'voter');
  const online = voters.filter((voter) => !isMemberOffline(voter));
  const leader = cluster?.status?.leader;
  const survives = online.length - (Math.floor(voters.length / 2) + 1);
  const message = `${leader ?? 'no member'} is the leader; ${online.length} of ${voters.length} voters are online`;
  if (leader === undefined || online.length === 0) {
    const help = 'a member that has just started needs a moment; if this lasts, read the log of musterd';
    return (online.length === 0 ? bad : warning)('database', message, help);
  }
  if (survives >= 1 || withoutPending(members).length < 3) return good('database', message);
  const help = 'bring the offline or evacuated voters back: losing one more stops all writes';
  return warning('database', message, help);
}

/** Reports a CA rotation in progress: the members that missed it, and the steps that need an administrator. */
function evaluateAuthority({ cluster, members }: ClusterFacts): readonly Finding[] {
  const missed = members.flatMap(({ metadata: { name }, status }) => {
    const said = findCondition(status, memberRotationCondition);
    return said?.reason === 'Missed'
      ? [bad(`member ${name}`, said.message, `muster cluster remove --force ${name}`)]
      : [];
  });
  const { reason = '', message = '' } = findCondition(cluster?.status, rotationCondition) ?? {};
  const help = rotationHelp.get(reason);
  return help === undefined ? missed : [warning('authority', message, help), ...missed];
}

const rotationHelp: ReadonlyMap<string, string> = new Map([
  [
    'Trusted',
    'the rotation continues when all online members have confirmed; "muster cluster rotate-authority --cancel" rolls back',
  ],
  ['Signing', 'before that date: muster kubeconfig refresh, and muster auth add NAME --renew for each login'],
  ['Ended', 'bring the missing members back, or remove them: they have not rotated yet'],
  ['Returning', 'the rotation continues when all online members have confirmed'],
]);

function evaluateAcme({ cluster }: ClusterFacts): readonly Finding[] {
  const condition = findCondition(cluster?.status, 'ACMECertificateIssued');
  if (condition?.status !== 'False') return [];
  return [warning('ACME', condition.message, 'kubectl describe cluster cluster')];
}

function evaluateMember(member: Member, reading: ClusterFacts): Finding {
  const { name } = member.metadata;
  const subject = `member ${name}`;
  const { state, message } = memberStateOf(member);
  const summary = `${state}: ${message}`;
  const describe = `kubectl describe member ${name}`;
  const problem = reading.unreachable.get(name);
  const probed = findCondition(member.status, reachableCondition);
  if (state === 'Pending')
    return isWaitingForHost(member) ? good(subject, summary) : warning(subject, summary, describe);
  if (state === 'Offline') return bad(subject, summary, `read the log of musterd on ${name}`);
  if (isMemberFailing(member)) {
    const help =
      probed?.status === 'False'
        ? 'open its port to the other members'
        : 'its message names the release that it needs';
    return bad(subject, summary, help);
  }
  if (state === 'Leaving') {
    const help = `delete what is still on it, or discard that with "muster cluster remove --force ${name}"`;
    return warning(subject, summary, help);
  }
  if (probed?.reason === 'Disputed') return warning(subject, `${state}; ${probed.message}`, describe);
  if (problem !== undefined) {
    return warning(
      subject,
      `${state}, but unreachable from here: ${problem}`,
      'allow this host to reach its port',
    );
  }
  const skewMs = reading.clockSkewMs.get(name) ?? 0;
  if (Math.abs(skewMs) > skewLimitMs) {
    const seconds = (skewMs / 1_000).toFixed(0);
    return warning(
      subject,
      `${state}; its clock is ${seconds} s off`,
      'run a time service (chrony, systemd-timesyncd)',
    );
  }
  return good(subject, summary);
}

function evaluateDisk({ metadata: { name }, status }: Member): readonly Finding[] {
  const condition = findCondition(status, 'DiskPressure');
  if (condition?.status !== 'True') return [];
  const say = condition.reason === 'DiskFull' ? bad : warning;
  return [say(`member ${name}`, condition.message, `run "muster doctor" on ${name} to see the free space`)];
}

/** Reports addresses that the member should serve but cannot, and a wrong clock. Each condition's message contains the fix. */
function evaluateAddresses({ metadata: { name }, status }: Member): readonly Finding[] {
  return ['Listening', 'VirtualAddress', clockCondition].flatMap((type) => {
    const condition = findCondition(status, type);
    if (condition?.status !== 'False') return [];
    return [warning(`member ${name}`, condition.message, `kubectl describe member ${name}`)];
  });
}

function evaluateStrays(member: Member): readonly Finding[] {
  const { name } = member.metadata;
  const condition = findCondition(member.status, straysCondition);
  if (mayHaveUnreportedStrays(member)) {
    const problem = 'new instances wait until it has listed its instances after the recovery of the database';
    return [warning(`member ${name}`, problem, `start it, or kubectl delete member ${name}`)];
  }
  if (condition?.status !== 'True') return [];
  return [warning(`member ${name}`, condition.message, 'muster stray adopt, or muster stray discard')];
}

/** Checks a replicator. Its `Ready` counts only after a failed run, because it is false during every run. */
function evaluateReplicator(replicator: Replicator): readonly Finding[] {
  const { status } = replicator;
  const said = findCondition(status, status?.lastRunStatus === 'Failed' ? 'Ready' : 'Fresh');
  return said?.status === 'False' ? [warnOf(replicator, said.message)] : [];
}

function warnOf(object: KubernetesObject, message: string): Finding {
  const { name, namespace } = object.metadata;
  const where = namespace === undefined ? '' : ` -n ${namespace}`;
  const help = `kubectl describe ${object.kind.toLowerCase()} ${name}${where}`;
  // The message is quoted, because one about a tenant's object may repeat what the tenant wrote.
  return warning(
    `${object.kind} ${keyOf(object)}`,
    namespace === undefined ? message : JSON.stringify(message),
    help,
  );
}

/** Checks Healthy, because a pool that is read-only or nearly full is still Ready. */
function evaluateHealth(object: ObjectWithConditions): readonly Finding[] {
  const condition = findCondition(object.status, 'Healthy');
  return condition?.status === 'False' ? [warnOf(object, condition.message)] : [];
}

/** Reports the objects that are not ready, and every other problem that the page lists and no earlier finding names. */
function evaluateObjects(
  { instances, members, others, sets = [] }: ClusterFacts,
  earlier: readonly Finding[],
): readonly Finding[] {
  const objects: readonly ObjectWithConditions[] = [...instances, ...others];
  const named = new Set(earlier.map(({ subject }) => subject.toLowerCase()));
  // A working cluster has at least one Member, so an empty list means that its objects are not written or loaded yet.
  if (members.length === 0 && objects.length === 0)
    return [
      { subject: 'objects', state: 'unknown', message: 'not checked: the member has no certificate yet' },
    ];
  const keys = new Set([...instances, ...sets].map(keyOf));
  const findBlocker = (one: Instance): StartBlocker | undefined =>
    findStartBlocker(one, {
      // That protection is intended.
      isProtectedFromStart: false,
      problem: readReportedProblem(one),
      hasDependency: (name) => keys.has(keyInNamespaceOf(one, name)),
    });
  const describeProblem = (object: ObjectWithConditions): string | undefined => {
    const ready = findCondition(object.status, 'Ready');
    const trouble = findCondition(object.status, degradedCondition)?.message ?? [];
    if (ready?.status !== 'True' && object.kind !== 'InstanceSet')
      return [ready?.message ?? 'it has no status', trouble].flat().join('; ');
    const blocker = object.kind === 'Instance' ? findBlocker(object as Instance) : undefined; // its kind was checked
    if (blocker !== undefined) return `its next start would fail: ${blocker.message}`;
    const isNew =
      isProblem(object, systemClock.now()) && !named.has(`${object.kind} ${keyOf(object)}`.toLowerCase());
    return isNew ? (statusSummaryOf(object).reason ?? '') : undefined;
  };
  const notReady = [...objects, ...sets].flatMap((object) => {
    const message = confineError(
      object,
      () => describeProblem(object),
      (problem) => `it cannot be checked: ${problem}`,
    );
    return message === undefined ? [] : { object, message };
  });
  if (notReady.length === 0) return [good('objects', `all ${objects.length} are in their desired state`)];
  const findings = notReady.slice(0, namedAtMost).map(({ object, message }) => warnOf(object, message));
  const more = notReady.length - findings.length;
  if (more === 0) return findings;
  return [
    ...findings,
    warning('objects', `${more} more are not in their desired state`, 'kubectl get all -A'),
  ];
}

/** Reports the instances and sets whose `spec.mustSurvive` is not met. */
function evaluateSurvivable(object: ObjectWithConditions): readonly Finding[] {
  const said = findCondition(object.status, survivableCondition);
  return said?.status === 'False'
    ? [
        warning(
          `${object.kind} ${keyOf(object)}`,
          `would not survive: ${said.message}`,
          'muster explain loss',
        ),
      ]
    : [];
}

/** On Linux 6.1 a file system has to apply the mount's ID map to ACLs itself, and ZFS does not. */
function evaluateZfs(pools: readonly StoragePool[], members: readonly Member[]): readonly Finding[] {
  const affected = members.filter(({ status }) => status?.kernel?.startsWith('6.1.') === true);
  if (affected.length === 0) return [];
  const names = affected.map(({ metadata }) => metadata.name).join(', ');
  return pools
    .filter(({ spec }) => spec.driver === 'zfs' && spec.zfs?.blockMode !== true)
    .map(({ metadata }) =>
      warning(
        `StoragePool ${metadata.name}`,
        `with Linux 6.1 (on ${names}), ZFS breaks POSIX ACLs in containers, and backups of disks that have them`,
        "boot a later kernel, such as that of Debian 12's backports",
      ),
    );
}

/** Reports problems that members found on networks that are still Ready. Members with the same problem share a finding. */
export function evaluateNetworks(networks: readonly Network[]): readonly Finding[] {
  return networks.flatMap((network) => {
    const { name } = network.metadata;
    const troubles = listNetworkProblems(network);
    return [...Map.groupBy(troubles, ({ what, help }) => what + help).values()].flatMap((same) =>
      same
        .slice(0, 1)
        .map(({ what, help }) =>
          warning(`network ${name}`, `on ${same.map(({ member }) => member).join(', ')} ${what}`, help),
        ),
    );
  });
}
