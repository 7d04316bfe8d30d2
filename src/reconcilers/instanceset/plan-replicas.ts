import type { InstanceSet } from '../../api/generated/instance-set.ts';
import type { Instance } from '../../api/generated/instance.ts';
import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import {
  withTemplateRevision,
  buildReplica,
  buildVolumes,
  hashTemplate,
  nameReplica,
  readTemplateHash,
} from '../../api/instance/instance-set.ts';
import { restartedAnnotation } from '../../api/instance/set-marks.ts';
import { hasRolloutFailed, rolloutSettings } from '../../api/instance/rollout.ts';
import { shouldRun } from '../../api/instance/should-run.ts';
import { updateReplica } from '../../api/instance/update-replica.ts';
import { isDeleting } from '../finalizers.ts';
import { shouldServe, withAnnotations } from './replica-state.ts';
import { isScaledDown, scaleDown, scaleUp } from './scale-down.ts';

export interface ReplicaChange {
  readonly before: Instance;
  readonly after: Instance;
}

/** The end state of a successful rollout. Changes are listed from the highest ordinal down. */
export interface ReplicasPlan {
  /** The replicas to create, including those that are being deleted and will be recreated. */
  readonly create: readonly Instance[];
  readonly remove: readonly Instance[];
  /** The replicas that a scale-down stops, and those that a scale-up starts again. */
  readonly scale: readonly ReplicaChange[];
  /** The replicas that are deleted with their root disks, and created again. */
  readonly replace: readonly ReplicaChange[];
  /** The replicas that are changed in place, and restarted if their member reports that the change needs it. */
  readonly update: readonly ReplicaChange[];
  /** The replicas that are restarted for `spec.restartedAt`. */
  readonly restart: readonly Instance[];
  /** The claimed volumes of the replicas in `create`. Those that exist already are used as they are. */
  readonly volumes: readonly StorageVolume[];
  /** Temporary replicas, which exist only during the rollout. */
  readonly surge: readonly Instance[];
}

const surgeAnnotation = 'muster.dev/surge';

/** Plans the set's replicas. `set` must have its stored status, which holds the former templates and a failed rollout. */
export function planReplicas(set: InstanceSet, owned: readonly Instance[]): ReplicasPlan {
  const { replicas, paused = false, restartedAt } = set.spec;
  const { isInPlace, maxSurge } = rolloutSettings(set);
  const hash = hashTemplate(set);
  const isHeld = paused || hasRolloutFailed(set);
  const source = (isHeld ? withTemplateRevision(set, set.status?.stableHash) : undefined) ?? set;
  const live = new Map(
    owned.filter((one) => !isDeleting(one.metadata)).map((one) => [one.metadata.name, one]),
  );
  const names = new Set(listNames(set, 0, replicas));
  const wanted = [...names].flatMap((name) => live.get(name) ?? []).toReversed();
  const kept = wanted.filter((one) => !isScaledDown(one));
  const missing = [...names].filter((name) => !live.has(name));
  const outdated = isHeld ? [] : kept.filter((one) => readTemplateHash(one) !== hash);
  const replace = isInPlace
    ? []
    : outdated.map((before) => ({ before, after: buildReplica(set, before.metadata.name) }));
  const update = isInPlace ? outdated.map((before) => ({ before, after: updateReplica(set, before) })) : [];
  const replaced = new Set(replace.map(({ before }) => before));
  const restart = kept.filter(
    (one) => !paused && !replaced.has(one) && isRestartDue(restartedAt, one) && shouldServe(one),
  );
  const extra = [...live.values()].filter(
    (one) => !names.has(one.metadata.name) && !(paused && isSurge(set, one)),
  );
  // One that has no member yet has no disk either.
  const retained = extra.filter(
    (one) =>
      isInPlace &&
      (one.status?.member ?? one.status?.imageDigest) !== undefined &&
      one.metadata.annotations?.[surgeAnnotation] === undefined,
  );
  // It starts with the present template, as a new replica would.
  const refresh = (one: Instance): Instance => (isInPlace ? updateReplica(source, one) : one);
  return {
    create: missing.map((name) => buildReplica(source, name)),
    remove: extra.filter((one) => !retained.includes(one)),
    scale: [
      ...retained
        .filter((one) => !isScaledDown(one) || shouldRun(one))
        .map((before) => ({ before, after: scaleDown(before) })),
      ...wanted.filter(isScaledDown).map((before) => ({ before, after: scaleUp(source, refresh(before)) })),
    ],
    replace,
    update,
    restart,
    volumes: missing.flatMap((name) => buildVolumes(set, name)),
    surge: listNames(set, replicas, Math.min(maxSurge, replace.length + update.length + restart.length)).map(
      (name) => withAnnotations(buildReplica(set, name), { [surgeAnnotation]: 'true' }),
    ),
  };
}

export function isRestartDue(restartedAt: string | undefined, { metadata }: Instance): boolean {
  return restartedAt !== undefined && metadata.annotations?.[restartedAnnotation] !== restartedAt;
}

/** Whether this is an extra replica that the rollout added temporarily, and that `maxSurge` still allows. */
export function isSurge(set: InstanceSet, { metadata: { name, annotations } }: Instance): boolean {
  const beyond = Number(name.slice(set.metadata.name.length + 1)) - set.spec.replicas;
  return (
    annotations?.[surgeAnnotation] !== undefined && beyond >= 0 && beyond < rolloutSettings(set).maxSurge
  );
}

function listNames(set: InstanceSet, first: number, length: number): readonly string[] {
  return Array.from({ length }, (_, index) => nameReplica(set, first + index));
}
