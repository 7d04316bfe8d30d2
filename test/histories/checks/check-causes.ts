import { findCondition, isTrue } from '../../../src/api/conditions.ts';
import type { Instance } from '../../../src/api/generated/instance.ts';
import * as kinds from '../../../src/api/generated/resources.ts';
import { listStaleReports } from '../../support/generations.ts';
import { observed, type Observer } from '../record/observer.ts';
import type { PoolEntry } from '../record/read-pools.ts';
import type { Violation } from '../record/recording.ts';
import type { Guest } from '../world.ts';
import { causes } from './causes.ts';
import { checkHealth } from './check-health.ts';

export interface Facts {
  readonly guests: readonly Guest[];
  readonly entries: readonly PoolEntry[];
  /** No member is evacuated, and the strays are discarded. */
  readonly isRepaired: boolean;
  readonly hasLostCluster: boolean;
  readonly hasLostPool: boolean;
  /** A restore of the cluster has to be repeated. */
  readonly awaitsRestore: boolean;
}

type Problem = Omit<Violation, 'guarantee'>;

/** How long the snapshots of a standby copy may exist. */
const copyMs = 60_000;
const checked = [
  kinds.instances,
  kinds.instanceSets,
  kinds.storageVolumes,
  kinds.snapshots,
  kinds.members,
  kinds.gitRepositories,
  kinds.networkForwards,
];

/** Guarantee 3, for a cluster at rest: each status is true, and whatever is not Ready names a cause that the manual allows and that holds. */
export function checkCauses(observer: Observer, facts: Facts): readonly Problem[] {
  const unready = (checked as (typeof kinds.instances)[]).flatMap((resource) =>
    observer.list(resource).flatMap((object): Problem[] => {
      const { status, reason = '', message = '' } = findCondition(object.status, 'Ready') ?? {};
      const name = `${resource.kind} ${object.metadata.name}`;
      const said = { observer, facts, object, text: `${resource.kind} ${reason}: ${message}` };
      if (object.metadata.deletionTimestamp === undefined && status === 'True') return [];
      if (
        object.metadata.name.includes('.standby-') &&
        Date.now() - Date.parse(object.metadata.creationTimestamp ?? '') < copyMs
      )
        return [];
      if (causes.some((cause) => cause.says.test(said.text) && cause.isTrue(said))) return [];
      const deleting = object.metadata.deletionTimestamp === undefined ? '' : ' being deleted and';
      return [
        {
          rule: `${resource.kind} ${reason}`,
          message: `${name} stays${deleting} not Ready (${reason}: ${message})`,
        },
      ];
    }),
  );
  const unfinished = [kinds.operations, kinds.backupRestores]
    .flatMap((resource) => observer.list(resource as typeof kinds.backupRestores))
    .filter(({ status }) => !isTrue(status, 'Complete') && !isTrue(status, 'Failed'))
    // One that waits for its instance has that instance's cause, which is checked by itself.
    .filter(
      ({ spec }) =>
        !observer
          .list(kinds.instances)
          .some(({ metadata, status }) => metadata.name === spec.of?.name && !isTrue(status, 'Ready')),
    )
    .map(({ kind, metadata, status }) => ({
      rule: `unfinished ${kind}`,
      message: `${kind} ${metadata.name} does not end: ${findCondition(status, 'Ready')?.message}`,
    }));
  return [
    ...unready,
    ...checkHealth(observer),
    ...(facts.isRepaired ? listOutdated(observer) : []),
    ...(facts.isRepaired ? unfinished : []),
    ...observer.list(kinds.instances).flatMap((instance) => compareWithHosts(instance, facts)),
  ];
}

function listOutdated(observer: Observer): readonly Problem[] {
  return observed
    .flatMap((resource) => observer.list(resource))
    .filter(
      ({ metadata }) => metadata.deletionTimestamp === undefined && !metadata.name.includes('.standby-'),
    )
    .flatMap((object) =>
      listStaleReports(object).map((stale) => ({
        rule: `outdated ${object.kind}`,
        message: `${object.kind} ${object.metadata.name}: ${stale}`,
      })),
    );
}

function compareWithHosts({ metadata: { name }, status }: Instance, { guests }: Facts): readonly Problem[] {
  const found = guests
    .filter((guest) => guest.name === name)
    .map(({ member }) => member)
    .join();
  const expected = status?.state === 'Running' ? status.member : '';
  if (found === expected) return [];
  return [
    {
      rule: 'false state',
      message: `Instance ${name} is ${status?.state} on ${status?.member}, but runs on ${found || 'no member'}`,
    },
  ];
}
