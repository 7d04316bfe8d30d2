import { isTrue, type ConditionText, findCondition } from '../../api/conditions.ts';
import type { FenceDevice } from '../../api/generated/fence-device.ts';
import type { Image } from '../../api/generated/image.ts';
import type { Instance } from '../../api/generated/instance.ts';
import type { MaintenanceReviewStatus } from '../../api/generated/maintenance-review.ts';
import type { Member } from '../../api/generated/member.ts';
import { isMemberOffline } from '../../api/healing/is-member-offline.ts';
import { isConfirmedPoweredOff } from '../../api/healing/outage.ts';
import { findRunLease } from '../../api/healing/run-lease.ts';
import { membersWithImage } from '../../api/image/image-source.ts';
import { sortByPriority, type GetBootSettings } from '../../api/instance/boot-sequence.ts';
import { hasCompleted, type FindDependency } from '../../api/instance/dependencies.ts';
import { shouldRun } from '../../api/instance/should-run.ts';
import type { StartBlocker } from '../../api/instance/start-blocker.ts';
import { keyOf } from '../../api/resource.ts';
import { isDeleting } from '../finalizers.ts';
import { quorumOf } from '../member/role-view.ts';
import type { FindPlacement } from '../placement/place.ts';
import { sortPendingInstances } from '../placement/waiting-order.ts';
import type { BackupIndex } from '../recovery/choose-backup.ts';
import type { Recovery, RecoveryQuestion } from '../recovery/plan-recovery.ts';
import { needsRunLease } from './healable.ts';
import { findUnusableReason, groupFenceDevices } from './fence-groups.ts';
import { chooseFencingRequirement, evaluateTakeover } from './lease.ts';
import { areMostUnreachable } from './member-healing.ts';
import { orderRoundRobin } from './round-robin.ts';
import { findHealingTarget } from './rescue.ts';

export interface FailureDeps {
  readonly listMembers: () => readonly Member[];
  readonly instancesOn: (member: string) => readonly Instance[];
  readonly findPlace: FindPlacement;
  readonly planRecovery: (instance: Instance, question?: RecoveryQuestion) => Recovery;
  readonly bootOf: GetBootSettings;
  readonly startBlockerOf: (instance: Instance) => StartBlocker | undefined;
  readonly findDependency: FindDependency;
  readonly requiresFencing: () => boolean;
  readonly fenceDevicesOf: (member: string) => readonly FenceDevice[];
  readonly imageOf: (instance: Instance) => Image | undefined;
  /** Returns why Ceph would stop serving without these members, and a test for the instances that depend on it. */
  readonly findStorageLoss: (
    away: ReadonlySet<string>,
  ) => { readonly message: string; readonly affects: (instance: Instance) => boolean } | undefined;
  /** Runs `ask` while placement treats these members as offline. Until it returns, `assign` places an instance hypothetically. */
  readonly supposeLost: <T>(
    lost: readonly string[],
    ask: (assign: (instance: Instance, member: string) => void) => T,
  ) => T;
}

type Listed = NonNullable<MaintenanceReviewStatus['instances']>[number];
type Outcome = Omit<Listed, 'name' | 'stopped'> & { readonly message: string };
export type PredictedOutcome = Outcome & Pick<Listed, 'name' | 'stopped'>;

export interface FailurePrediction {
  readonly quorumProblem: string | undefined;
  /** The predicted outcome for each instance, by key. An unaffected instance has no entry. */
  readonly fates: ReadonlyMap<string, PredictedOutcome>;
}

/** Predicts what automatic healing would do if these members failed now, at once. With `backups`, it adds them for what stays down. */
export function predictFailure(
  lost: readonly string[],
  deps: FailureDeps,
  backups?: BackupIndex,
): FailurePrediction {
  const members = deps.listMembers();
  const away = new Set([...lost, ...members.filter(isMemberOffline).map(({ metadata }) => metadata.name)]);
  const quorumProblem = findQuorumLossReason(lost, members);
  const storage = deps.findStorageLoss(away);
  const listOn = (member: string) => deps.instancesOn(member).filter(({ metadata }) => !isDeleting(metadata));
  const outcomes = new Map<Instance, Outcome>();
  const others = members.filter(({ metadata }) => !away.has(metadata.name));
  if (quorumProblem !== undefined || storage !== undefined)
    for (const instance of others.flatMap(({ metadata }) => listOn(metadata.name))) {
      if (storage?.affects(instance) === true) outcomes.set(instance, down('StorageLost', storage.message));
      else if (quorumProblem !== undefined && needsRunLease(deps.planRecovery(instance).healable))
        outcomes.set(
          instance,
          down('NoQuorum', 'it is healable, so its member stops it after 30 s without a quorum'),
        );
    }
  const question = { lost: new Set(lost) };
  const obstacle = findCommonObstacle(lost, members, quorumProblem);
  deps.supposeLost(lost, (assign) => {
    for (const member of lost)
      for (const { instance, healable } of orderLikeHealer(listOn(member), question, deps)) {
        // A confirmation would not help an instance that cannot be healed anyway.
        const applies = obstacle?.reason !== 'Unconfirmed' || needsRunLease(healable);
        const outcome =
          (applies ? obstacle : undefined) ??
          (storage?.affects(instance) === true
            ? down('StorageLost', storage.message)
            : findOutcome(instance, healable, away, deps));
        if (outcome.to !== undefined) assign(instance, outcome.to);
        outcomes.set(instance, outcome);
      }
  });
  const fates = followDependencies(outcomes, deps.findDependency);
  for (const instance of backups === undefined ? [] : outcomes.keys()) {
    const fate = fates.get(keyOf(instance));
    if (fate?.action !== 'Down') continue;
    const { backup, standby } = deps.planRecovery(instance, { ...question, backups });
    fate.backup = backup;
    if (standby?.reason === 'Fresh') fate.copiedAt = instance.status?.standby?.copy?.at;
  }
  return { quorumProblem, fates };
}

/** Returns why the failure would lose the quorum, if so. Unlike an evacuated member, a failed one cannot hand over its vote. */
export function findQuorumLossReason(
  lost: readonly string[],
  members: readonly Member[],
): string | undefined {
  const voters = members.filter(({ status }) => status?.databaseRole === 'voter');
  const online = voters.filter(
    ({ metadata, status }) => !lost.includes(metadata.name) && isTrue(status, 'Online'),
  );
  // A voter that cannot append to its log cannot confirm a write.
  const full = online
    .filter(({ status }) => findCondition(status, 'DiskPressure')?.reason === 'DiskFull')
    .map(({ metadata }) => metadata.name);
  const left = online.length - full.length;
  const needed = quorumOf(voters.length);
  const cause = full.length === 0 ? '' : ` (the disk of ${full.join(', ')} is full)`;
  return left < needed
    ? `the database has no quorum without ${lost.join(', ')}: votes left ${left}${cause}, needed ${needed}`
    : undefined;
}

function findCommonObstacle(
  lost: readonly string[],
  members: readonly Member[],
  quorumProblem: string | undefined,
): Outcome | undefined {
  if (quorumProblem !== undefined) return down('NoQuorum', 'nothing is healed without a quorum');
  const stopped = members.find(
    (one) => lost.includes(one.metadata.name) && isMemberOffline(one) && one.status?.shutDownAt !== undefined,
  );
  if (stopped !== undefined && lost.length === 1 && !isConfirmedPoweredOff(stopped))
    return down(
      'Unconfirmed',
      `${stopped.metadata.name} was shut down on purpose, so nothing is healed until you confirm that its host is off`,
    );
  return areMostUnreachable(members, lost)
    ? down(
        'Unconfirmed',
        'while most members are unreachable, nothing is healed until you confirm that their hosts are off',
      )
    : undefined;
}

/** Sorts instances as the healing controller does, because the order decides which one gets the last capacity. */
function orderLikeHealer(
  instances: readonly Instance[],
  question: RecoveryQuestion,
  { bootOf, planRecovery }: FailureDeps,
) {
  const cases = sortByPriority(sortPendingInstances(instances), (one) => bootOf(one).priority).map(
    (instance) => ({
      instance,
      healable: planRecovery(instance, question).healable,
    }),
  );
  const { healed = [], others = [] } = Object.groupBy(cases, ({ healable }) =>
    healable ? 'healed' : 'others',
  );
  return [...orderRoundRobin(healed, []), ...others];
}

function findOutcome(
  instance: Instance,
  healable: ConditionText | undefined,
  away: ReadonlySet<string>,
  deps: FailureDeps,
): Outcome {
  if (healable === undefined) return down('HealingOff', describeUnhealed(instance));
  if (!needsRunLease(healable)) return down(healable.reason, healable.message);
  if (!isStopProvable(instance, deps))
    return down(
      'Unconfirmed',
      'the cluster could not verify that it has stopped until you confirm that its host is off',
    );
  const place = findHealingTarget(instance, healable, deps.findPlace);
  if (place.kind === 'none') return down(place.reason, `no member can take it: ${place.message}`);
  const { disk, member: to } = place;
  if (disk === 'Image' && !hasImageSource(deps.imageOf(instance), away))
    return { ...down('NoImageReplica', `no other member has its image ${instance.spec.image ?? ''}`), to };
  const blocker = deps.startBlockerOf(instance);
  // `followDependencies` reports a missing dependency.
  if (blocker !== undefined && blocker.reason !== 'WaitingForDependency' && shouldRun(instance))
    return { ...down(blocker.reason, `it would not start: ${blocker.message}`), to };
  const copiedAt = disk === 'Standby' ? instance.status?.standby?.copy?.at : undefined;
  return { action: 'Heal', to, disk, ...(copiedAt !== undefined && { copiedAt }), message: healable.message };
}

function describeUnhealed({ spec }: Instance): string {
  return spec.healing === 'never'
    ? 'healing is not enabled for it'
    : 'healing is not enabled for it: its disk is local, and it has no standby copy';
}

function isStopProvable(instance: Instance, { fenceDevicesOf, requiresFencing }: FailureDeps): boolean {
  const devices = fenceDevicesOf(instance.status?.member ?? '');
  const lease = { heldBy: 'Guard' as const, epoch: 0, ...findRunLease(instance), revocation: 'supposed' };
  const isOff = groupFenceDevices(devices).some((group) => findUnusableReason(group) === undefined);
  const trusts = chooseFencingRequirement(requiresFencing(), devices);
  return evaluateTakeover(lease, { revokedMs: Infinity, trusts, isOff }) === 'Stopped';
}

function hasImageSource(image: Image | undefined, away: ReadonlySet<string>): boolean {
  return image !== undefined && membersWithImage(image).some((member) => !away.has(member));
}

/** Applies `spec.boot.after`: a healed instance does not start while one of its dependencies is down. */
function followDependencies(
  outcomes: ReadonlyMap<Instance, Outcome>,
  findDependency: FindDependency,
): ReadonlyMap<string, PredictedOutcome> {
  const fates = new Map<string, PredictedOutcome>();
  const put = (instance: Instance, outcome: Outcome) =>
    fates.set(keyOf(instance), {
      name: keyOf(instance),
      ...outcome,
      ...(!shouldRun(instance) && { stopped: true }),
    });
  for (const [instance, outcome] of outcomes) put(instance, outcome);
  const willServe = (one: Instance): boolean =>
    hasCompleted(one) || (shouldRun(one) && fates.get(keyOf(one))?.action !== 'Down');
  let healed = [...outcomes].filter(([{ spec }, { action }]) => action === 'Heal' && spec.boot?.after);
  for (let count = Infinity; healed.length < count;) {
    count = healed.length;
    healed = healed.filter(([instance, { to }]) => {
      const name = instance.spec.boot?.after?.find((one) => !findDependency(instance, one).some(willServe));
      if (name !== undefined)
        put(instance, { ...down('Dependency', `it starts after ${name}, which would not serve`), to });
      return name === undefined;
    });
  }
  return fates;
}

function down(reason: string, message: string): Outcome {
  return { action: 'Down', reason, message };
}
