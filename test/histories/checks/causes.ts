import { isTrue, findCondition } from '../../../src/api/conditions.ts';
import type { Instance } from '../../../src/api/generated/instance.ts';
import * as kinds from '../../../src/api/generated/resources.ts';
import { nameDiskOf } from '../../../src/api/storage/disk-names.ts';
import { isDiskMissing } from '../../../src/api/storage/describe-unusable-disk.ts';
import type { Observer } from '../record/observer.ts';
import { served, maxInstances } from '../scene.ts';
import type { Facts } from './check-causes.ts';

interface Said {
  readonly observer: Observer;
  readonly facts: Facts;
  readonly object: Instance;
  /** `KIND REASON: MESSAGE` of the condition `Ready`. */
  readonly text: string;
}

interface Cause {
  readonly says: RegExp;
  readonly isTrue: (said: Said) => boolean;
}

/** The reasons for which the manual lets an object stay not Ready in a cluster without faults, and how to verify each. */
export const causes: readonly Cause[] = [
  // devices.md: a host directory needs a grant.
  {
    says: /^Instance NotAllowed: .* the path /,
    isTrue: ({ observer }) => observer.get(kinds.clusters, 'cluster')?.spec?.hostAccess === undefined,
  },
  // disruptions.md: a rename that has begun keeps the instance and its snapshots as they are, until it is finished or cancelled.
  {
    says: /^(Instance Renaming|Snapshot )/,
    isTrue: ({ observer, object: { metadata } }) => {
      const { renamedTo } = observer.get(kinds.instances, metadata.name.split('.')[0] ?? '')?.status ?? {};
      return (
        findCondition(observer.get(kinds.instances, renamedTo?.name ?? '')?.status, 'Ready')?.reason ===
        'NotAllowed'
      );
    },
  },
  // maintenance.md: what cannot move is stopped in place, and only a budget blocks an evacuation.
  {
    says: /^Instance Evacuated/,
    isTrue: ({ observer, object }) => isEvacuated(observer, object.status?.member),
  },
  {
    says: /^Member (Evacuating|Restoring)/,
    isTrue: ({ observer, object }) =>
      observer
        .get(kinds.members, object.metadata.name)
        ?.status?.evacuation?.instances?.some(({ message }) => message?.includes('disruption budget')) ===
      true,
  },
  // moving.md: a volume with several users stays, and so do they.
  {
    says: /^Instance \w+: .*volume \S+, which is on \S+ and stays there/,
    isTrue: ({ observer, object }) =>
      listVolumes(object).some((volume) => listUsers(observer, volume).length > 1),
  },
  {
    says: /^Instance \w+: .*\bvolume\b/,
    isTrue: ({ observer, object }) =>
      listVolumes(object).some((name) => isElsewhere(observer, name, object) || isMissing(observer, name)),
  },
  // maintenance.md: a volume whose move has failed stays on the evacuated member.
  {
    says: /^Instance NoSuitableMember: .* is evacuated/,
    isTrue: ({ observer, object }) =>
      listVolumes(object).some(
        (name) =>
          findCondition(observer.get(kinds.storageVolumes, name)?.status, 'Placed')?.reason === 'CannotMove',
      ),
  },
  // healing.md: a stray keeps its name from being used, and its member from the instance, until it is discarded.
  {
    says: /^(Instance|StorageVolume) \w+: .*\bstray\b/,
    isTrue: ({ observer, facts }) =>
      !facts.isRepaired && observer.list(kinds.members).some(({ status }) => status?.strays !== undefined),
  },
  // back-up.md: backups and standby copies have no snapshots, and a backup has no disk that was deleted while it ran.
  {
    says: /^Snapshot (Gone|NoDisk)/,
    isTrue: ({ observer, facts }) =>
      facts.hasLostCluster ||
      facts.hasLostPool ||
      observer.listChanges(kinds.instances).some(({ after }) => after?.status?.healed?.disk === 'Standby'),
  },
  // gitops.md: a declared snapshot comes back after its expiry, without content.
  {
    says: /^Snapshot CreatedExpired/,
    isTrue: ({ observer, object }) =>
      Date.parse(observer.get(kinds.snapshots, object.metadata.name)?.spec.expiresAt ?? '') < Date.now(),
  },
  {
    says: /^(Instance RootDiskGone|StorageVolume Gone)/,
    isTrue: ({ observer, object, facts }) => wasDeleted(observer, object) || facts.awaitsRestore,
  },
  // disaster-recovery.md: a disk that was in a lost pool, and in no backup, is not replaced by an empty one.
  {
    says: /^(Instance|StorageVolume) /,
    isTrue: ({ observer, object, facts }) =>
      facts.hasLostPool &&
      [object, ...listVolumes(object).flatMap((name) => observer.get(kinds.storageVolumes, name) ?? [])].some(
        (one) =>
          isDiskMissing(one) &&
          !facts.entries.some(
            ({ name, member }) => name === nameDiskOf(one) && member === one.status?.member,
          ),
      ),
  },
  // storage.md: a volume without a member is created for its first user.
  {
    says: /^StorageVolume Unused/,
    isTrue: ({ observer, object }) =>
      listUsers(observer, object.metadata.name).every(({ status }) => status?.member === undefined),
  },
  // rollouts.md: a set waits for its replicas, which are checked by themselves, and stops at a template that does not work.
  {
    says: /^InstanceSet (Waiting|ReplicaStopped|ProgressDeadlineExceeded|Updating|InstanceStalled)/,
    isTrue: ({ observer }) =>
      listReplicas(observer).some(({ status }) => !isTrue(status, 'Ready') || !isTrue(status, 'Serving')),
  },
  {
    says: /^InstanceSet (RolledBack|RollbackFailed)/,
    isTrue: ({ observer }) =>
      observer
        .listChanges(kinds.instances)
        .some(
          ({ after }) =>
            after?.spec.readiness !== undefined ||
            after?.metadata.annotations?.['muster.dev/rollout']?.endsWith('-restoring'),
        ),
  },
  {
    says: /^InstanceSet NameTaken/,
    isTrue: ({ observer }) =>
      observer.get(kinds.instanceSets, 'web')?.spec.updateStrategy?.type === 'Replace' &&
      observer
        .listChanges(kinds.instances)
        .some(
          ({ after }) =>
            after?.spec.config?.['environment.RELEASE'] !== undefined &&
            after.spec.config['environment.RELEASE'] !== 'v0',
        ),
  },
  {
    says: /^Instance NotReady: false has not exited with 0/,
    isTrue: ({ object }) => object.spec.readiness?.command?.[0] === 'false',
  },
  {
    says: /^(InstanceSet|GitRepository) \w+: .*exceeded quota/,
    isTrue: ({ observer }) => observer.list(kinds.instances).length >= maxInstances,
  },
  // gitops.md: a commit that would lose data waits for its approval.
  {
    says: /^GitRepository CommitHeld/,
    isTrue: ({ observer }) =>
      observer
        .get(kinds.gitRepositories, 'shop')
        ?.status?.held?.plan?.some((line) => /: erase: |no longer has the data/.test(line)) === true,
  },
  {
    says: /^GitRepository Suspended/,
    isTrue: ({ observer }) => observer.get(kinds.gitRepositories, 'shop')?.spec.suspend === true,
  },
  {
    says: /^NetworkForward NoTargets/,
    isTrue: ({ observer }) =>
      observer
        .list(kinds.instances)
        .every(
          (one) =>
            one.metadata.labels?.['app'] !== served.app ||
            one.status?.state !== 'Running' ||
            one.spec.readiness !== undefined,
        ),
  },
];

function listVolumes({ spec }: Instance): readonly string[] {
  return Object.values(spec.devices ?? {}).flatMap(({ disk }) => disk?.volume ?? []);
}

function listUsers(observer: Observer, volume: string): readonly Instance[] {
  return observer.list(kinds.instances).filter((one) => listVolumes(one).includes(volume));
}

function listReplicas(observer: Observer): readonly Instance[] {
  return observer.list(kinds.instances).filter(({ metadata }) => metadata.name.startsWith('web-'));
}

function isEvacuated(observer: Observer, member = ''): boolean {
  return observer.get(kinds.members, member)?.spec.evacuated === true;
}

/** The volume's other user keeps it on another member, or it was attached there to an instance that had its member already. */
function isElsewhere(observer: Observer, name: string, user: Instance): boolean {
  const { member } = observer.get(kinds.storageVolumes, name)?.status ?? {};
  return user.status?.member === undefined
    ? listUsers(observer, name).length > 1
    : member !== user.status.member;
}

function isMissing(observer: Observer, name: string): boolean {
  const volume = observer.get(kinds.storageVolumes, name);
  return volume === undefined ? !name.startsWith('data-web-') : wasDeleted(observer, volume);
}

function wasDeleted(observer: Observer, { metadata }: Pick<Instance, 'metadata'>): boolean {
  return [...observer.listChanges(kinds.instances), ...observer.listChanges(kinds.storageVolumes)].some(
    ({ after }) => after?.metadata.uid === metadata.uid && after?.metadata.deletionTimestamp !== undefined,
  );
}
