import { isTrue } from '../../../src/api/conditions.ts';
import type { Instance } from '../../../src/api/generated/instance.ts';
import { clusters, instances, profiles, networkForwards } from '../../../src/api/generated/resources.ts';
import { formatTime } from '../history/format-script.ts';
import type { Probe, Recording, Violation } from '../record/recording.ts';
import { maxInstances, served } from '../scene.ts';

/** How long a change may take to be in force on every member, and a member to catch up after its fault. */
const spreadMs = 5_000;
const recoveryMs = 45_000;

/** Guarantee 6: a forward with a healthy target answers, and budgets, quotas, grants and ACLs hold. */
export function checkPolicies(recording: Recording): readonly Violation[] {
  const failed = recording.probes
    .filter(({ atMs }) => recording.isCalm(atMs - recoveryMs, atMs + spreadMs))
    .flatMap((probe) => {
      const problem = findProblem(recording, probe);
      return problem === undefined
        ? []
        : { guarantee: 6, rule: probe.kind, message: `at ${formatTime(probe.atMs)}, ${problem}` };
    });
  return [
    ...failed.slice(0, 1),
    ...checkTargets(recording).slice(0, 1),
    ...checkCounts(recording).slice(0, 1),
  ];
}

function findProblem({ observer }: Recording, { kind, name, atMs, isReached }: Probe): string | undefined {
  const around = [atMs - spreadMs, atMs + spreadMs] as const;
  if (kind === 'forward') {
    const healthy = observer
      .listNames(instances)
      .find((one) => observer.during(instances, one, ...around).every(isHealthy));
    return isReached || healthy === undefined
      ? undefined
      : `the forward does not answer on ${name}, although ${healthy} runs`;
  }
  if (!isReached) return undefined;
  if (kind === 'guarded port') {
    const isGuarded = observer
      .during(profiles, 'default', ...around)
      .every((one) => one?.spec.devices?.['eth0']?.nic?.acls?.length === 1);
    return isGuarded ? `${name} is reachable on the port that the ACL of its profile closes` : undefined;
  }
  // tenants.md: a running instance keeps a revoked grant until its next start.
  const start = observer
    .listChanges(instances)
    .findLast(
      (one) =>
        one.name === name &&
        one.atMs <= atMs &&
        one.before?.status?.pid !== one.after?.status?.pid &&
        one.after?.status?.pid !== undefined,
    );
  const isGranted = observer
    .during(clusters, 'cluster', (start?.atMs ?? atMs) - recoveryMs, atMs + spreadMs)
    .some((one) => (one?.spec?.hostAccess?.length ?? 0) > 0);
  return isGranted ? undefined : `${name} has a host directory without a grant`;
}

/** network-policies.md: a forward drops a target only when that is drained, or has stopped. */
function checkTargets(recording: Recording): readonly Violation[] {
  const { observer } = recording;
  return observer.listChanges(networkForwards).flatMap(({ atMs, before, after }) => {
    const sinceMs = atMs - (recording.isCalm(atMs - recoveryMs, atMs) ? spreadMs : recoveryMs);
    return (before?.status?.targets ?? [])
      .filter(({ instance }) => after?.status?.targets?.some((one) => one.instance === instance) !== true)
      .filter(({ instance }) => observer.during(instances, instance, sinceMs, atMs + 1_000).every(isHealthy))
      .map(({ instance }) => ({
        guarantee: 6,
        rule: 'dropped target',
        message: `at ${formatTime(atMs)}, the forward drops ${instance}, which runs`,
      }));
  });
}

/** Replays the changes of the instances, and checks the quota and the budget after each. */
function checkCounts(recording: Recording): readonly Violation[] {
  const current = new Map<string, Instance>();
  /** When each instance last counted for the budget. */
  const availableMs = new Map<string, number>();
  return recording.observer.listChanges(instances).flatMap(({ atMs, name, before, after }): Violation[] => {
    for (const [other, instance] of current) if (isAvailable(instance)) availableMs.set(other, atMs);
    if (after === undefined) current.delete(name);
    else current.set(name, after);
    const at = `at ${formatTime(atMs)}`;
    const counted = [...current.values()].filter(
      ({ metadata, spec }) => metadata.namespace === 'default' && spec.renamedFrom === undefined,
    );
    if (
      before === undefined &&
      counted.length > maxInstances &&
      !recording.disasters.some(({ startMs }) => startMs === atMs)
    )
      return [
        {
          guarantee: 6,
          rule: 'quota',
          message: `${at}, there are ${counted.length} instances, and the quota allows ${maxInstances}`,
        },
      ];
    if (before === undefined || !isAvailable(before) || after?.status?.claim?.action !== 'Evacuate')
      return [];
    // maintenance.md: a budget does not block a stop, which the same commit may have asked for.
    if (after.spec.running === false) return [];
    const sinceMs = atMs - (recording.isCalm(atMs - recoveryMs, atMs) ? 1_000 : recoveryMs);
    const hasOther = [...availableMs].some(([other, lastMs]) => other !== name && lastMs >= sinceMs);
    return hasOther
      ? []
      : [
          {
            guarantee: 6,
            rule: 'budget',
            message: `${at}, ${name} is evacuated although no other instance of its budget serves`,
          },
        ];
  });
}

function isServed(instance: Instance | undefined): boolean {
  return (
    instance?.metadata.labels?.['app'] === served.app && instance.metadata.deletionTimestamp === undefined
  );
}

function isHealthy(instance: Instance | undefined): boolean {
  return isServed(instance) && instance?.status?.state === 'Running' && instance.spec.readiness === undefined;
}

function isAvailable(instance: Instance): boolean {
  return (
    isServed(instance) && isTrue(instance.status, 'Serving') && instance.status?.claim?.action !== 'Evacuate'
  );
}
