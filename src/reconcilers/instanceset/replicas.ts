import { isApiError } from '../../api/api-error.ts';
import { findCondition, isTrue } from '../../api/conditions.ts';
import type { Instance } from '../../api/generated/instance.ts';
import type { InstanceSet } from '../../api/generated/instance-set.ts';
import {
  buildReplica,
  hashTemplate,
  instanceSetLabel,
  nameReplica,
  templateHashLabel,
} from '../../api/instance/instance-set.ts';
import { isReady } from '../../api/instance/is-ready.ts';
import { readyCondition } from '../../api/report-condition.ts';
import type { Draft } from '../draft.ts';
import { isDeleting } from '../finalizers.ts';
import { blocked, type Outcome, type Step } from '../step.ts';

export interface ReplicasDeps {
  readonly listOwned: () => readonly Instance[];
  /** Whether there is an instance of this name in the set's namespace. */
  readonly exists: (name: string) => boolean;
  readonly create: (instance: Instance, signal: AbortSignal) => Promise<void>;
  readonly remove: (instance: Instance, signal: AbortSignal) => Promise<void>;
}

interface Plan {
  readonly create?: readonly string[];
  readonly remove?: readonly Instance[];
  readonly outcome: Outcome;
}

// One large set must not hold a worker for long; what was written brings its key back.
const writesMax = 50;
// Nothing tells a set that a quota has room again, or that a name is free.
const recheckMs = 10_000;

/** First the right number, then the right template. */
export const replicas: Step<Draft<InstanceSet>, ReplicasDeps> = {
  condition: readyCondition,
  async run(draft, deps, signal) {
    const owned = deps.listOwned();
    const hash = hashTemplate(draft);
    const isUpdated = ({ metadata }: Instance): boolean => metadata.labels?.[templateHashLabel] === hash;
    draft.status.replicas = owned.length;
    draft.status.updatedReplicas = owned.filter(isUpdated).length;
    draft.status.readyReplicas = owned.filter(isReady).length;
    draft.status.selector = `${instanceSetLabel}=${draft.metadata.name}`;
    const {
      create = [],
      remove = [],
      outcome,
    } = planScaling(draft, owned, deps) ?? planUpdate(owned, isUpdated);
    try {
      for (const instance of remove.slice(0, writesMax)) await deps.remove(instance, signal);
      for (const name of create.slice(0, writesMax)) await deps.create(buildReplica(draft, name), signal);
    } catch (error) {
      if (!isApiError(error, 'Forbidden', 'Invalid')) throw error;
      return waiting('Refused', error.message);
    }
    return outcome;
  },
};

function planScaling(
  set: InstanceSet,
  owned: readonly Instance[],
  { exists }: ReplicasDeps,
): Plan | undefined {
  const wanted = new Set(
    Array.from({ length: set.spec.replicas }, (_, ordinal) => nameReplica(set, ordinal)),
  );
  const present = new Set(owned.map(({ metadata }) => metadata.name));
  const missing = [...wanted].filter((name) => !present.has(name));
  const remove = owned.filter(({ metadata }) => !wanted.has(metadata.name) && !isDeleting(metadata));
  if (missing.length === 0 && remove.length === 0) return undefined;
  const taken = missing.find(exists);
  const outcome =
    taken === undefined
      ? waiting('Scaling', `has ${owned.length} of ${wanted.size} desired instances`)
      : waiting('NameTaken', `instance ${taken} does not belong to this set: rename or delete it`);
  return { create: missing.filter((name) => !exists(name)), remove, outcome };
}

/** The next one goes only when all new ones are ready, so a template that does not work costs one instance. */
function planUpdate(owned: readonly Instance[], isUpdated: (instance: Instance) => boolean): Plan {
  const awaited = owned.find((one) => isDeleting(one.metadata) || (isUpdated(one) && !isReady(one)));
  if (awaited !== undefined) return { outcome: waitFor(awaited) };
  const outdated = owned
    .filter((one) => !isUpdated(one))
    .toSorted((a, b) => b.metadata.name.localeCompare(a.metadata.name, 'en', { numeric: true }));
  // One that is down anyway goes first: it may be what the new template fixes.
  const next = outdated.find((one) => !isReady(one)) ?? outdated[0];
  if (next === undefined) return { outcome: { kind: 'settled' } };
  return { remove: [next], outcome: waiting('Replacing', `replacing ${next.metadata.name}`) };
}

function waitFor({ metadata, status }: Instance): Outcome {
  if (isDeleting(metadata)) return waiting('Waiting', `${metadata.name} is being deleted`);
  const why = findCondition(status, readyCondition)?.message ?? '';
  const message = `${metadata.name} is not ready${why === '' ? '' : `: ${why}`}`;
  return isTrue(status, 'Stalled') ? blocked('InstanceStalled', message, true) : waiting('Waiting', message);
}

function waiting(reason: string, message: string): Outcome {
  return { kind: 'waiting', reason, message, recheckMs };
}
