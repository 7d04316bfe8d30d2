import { isApiError } from '../../api/api-error.ts';
import { instances } from '../../api/generated/resources.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import { countLosses, type Plan, type PlanChange } from '../../api/plan.ts';
import { describeError } from '../../base/describe-error.ts';
import { sanitizeAndTruncateLine } from '../../base/sanitize-line.ts';
import type { Diagnostic } from '../../documents/document-error.ts';
import { describeRef, formatRef, refOf } from '../object-ref.ts';
import { applyObjects, findCachedApplyResult, type ApplyDeps, type ApplyMode } from './apply-objects.ts';
import type { Erasure, DataLoss, WithheldErasure } from './erasure.ts';
import { listLines, longestLine, planChanges } from './plan-changes.ts';
import type { PlannedObject } from './plan-commit.ts';
import type { EnforcedCommit, RepositoryState } from './repository-state.ts';
import { withholdErasure } from './withhold-erasures.ts';

interface Forecast {
  /** What the changes would erase. */
  readonly loss: DataLoss | undefined;
  /** Set if the plan omits the effects of a rejected change, which may still be accepted once the earlier ones are stored. */
  readonly isIncomplete: boolean;
}

/**
 * Plans the writes of one pass just before they are sent, and withholds those that would erase data without being
 * allowed to yet.
 */
export class ErasureGuard {
  /** The writes that this pass has withheld, by object key. */
  readonly withheld = new Map<string, WithheldErasure>();
  readonly #deps: ApplyDeps;
  readonly #state: RepositoryState;
  readonly #kept: EnforcedCommit;

  constructor(deps: ApplyDeps, state: RepositoryState, kept: EnforcedCommit) {
    this.#deps = deps;
    this.#state = state;
    this.#kept = kept;
  }

  /** Applies the objects that may differ from the commit. Returns the problems. */
  apply(
    objects: readonly PlannedObject[],
    manner: ApplyMode,
    signal: AbortSignal,
  ): Promise<readonly Diagnostic[]> {
    if (manner.isDryRun) return applyObjects(this.#deps, objects, manner, signal);
    const due = objects.filter((planned) => {
      const known = findCachedApplyResult(this.#deps, planned);
      return known === undefined || known.drift !== undefined;
    });
    return this.#applyPart(due, manner, signal);
  }

  async mayDelete(live: KubernetesObject, signal: AbortSignal): Promise<boolean> {
    const ref = refOf(live);
    const { apiVersion, kind, ...metadata } = ref;
    const { loss } = await this.#forecast(
      [{ action: 'Delete', object: { apiVersion, kind, metadata } }],
      signal,
    );
    return (
      loss === undefined ||
      this.#allows(formatRef(ref), { action: 'Delete', object: describeRef(ref), live, loss })
    );
  }

  /**
   * Applies some of the objects. A single plan usually shows that none erases data. Otherwise they are bisected, so
   * that a withheld object does not block the others.
   */
  async #applyPart(
    objects: readonly PlannedObject[],
    manner: ApplyMode,
    signal: AbortSignal,
  ): Promise<readonly Diagnostic[]> {
    const [first] = objects;
    if (first === undefined) return [];
    const changes = objects.map(({ object }): PlanChange => ({ action: 'Apply', object }));
    const { loss, isIncomplete } = await this.#forecast(changes, signal);
    if (objects.length > 1 && (loss !== undefined || isIncomplete)) {
      const middle = Math.ceil(objects.length / 2);
      return [
        ...(await this.#applyPart(objects.slice(0, middle), manner, signal)),
        ...(await this.#applyPart(objects.slice(middle), manner, signal)),
      ];
    }
    if (loss === undefined) return applyObjects(this.#deps, objects, manner, signal);
    // The dry run records the live object, and its drift for the status.
    this.#deps.findings.delete(first.key);
    const problems = await applyObjects(this.#deps, objects, { isDryRun: true, found: ignore }, signal);
    const { live, drift } = this.#deps.findings.get(first.key) ?? {};
    if (drift === undefined) return problems;
    const isAllowed = this.#allows(first.key, { action: 'Apply', object: drift.object, live, loss });
    return isAllowed ? applyObjects(this.#deps, objects, manner, signal) : [];
  }

  #allows(key: string, erasure: Erasure): boolean {
    const withheld = withholdErasure(this.#state, this.#kept, erasure, this.#state.withheld.get(key));
    if (withheld !== undefined) this.withheld.set(key, withheld);
    return withheld === undefined;
  }

  /** Changes that cannot be planned count as erasing. A temporary failure ends the pass, which is then retried. */
  async #forecast(changes: readonly PlanChange[], signal: AbortSignal): Promise<Forecast> {
    try {
      const plan = await planChanges(this.#deps.accountApi, changes, signal);
      return { loss: findLoss(plan), isIncomplete: plan.counts.Refused !== undefined };
    } catch (error) {
      if (!isApiError(error, 'BadRequest', 'InternalError', 'Invalid', 'RequestEntityTooLarge')) throw error;
      const text = sanitizeAndTruncateLine(
        `its plan cannot be computed: ${describeError(error)}`,
        longestLine,
      );
      return { loss: { text }, isIncomplete: true };
    }
  }
}

function findLoss(plan: Plan): DataLoss | undefined {
  const { Erase: erasures = 0 } = plan.counts;
  if (erasures > 0) {
    const line = listLines(plan).find((one) => one.includes(': erase: ')) ?? 'an object that it may not read';
    return {
      text: erasures === 1 ? line : `${line}, and ${erasures - 1} more`,
      isDisposable: countLosses(plan) === 0,
    };
  }
  const deleted = plan.objects.find(
    ({ kind, effects }) => kind === instances.kind && effects.some(({ type }) => type === 'Delete'),
  );
  return deleted && { text: `${describeRef(deleted)} is deleted`, hasNoDiskYet: true };
}

function ignore(): void {
  // The remaining drift is reported with the withheld writes.
}
