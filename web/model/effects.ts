import { operations } from '../../src/api/generated/resources.ts';
import {
  severityOfEffects,
  planSeverities,
  type Effect,
  type EffectType,
  type Plan,
  type PlannedObject,
} from '../../src/api/plan.ts';
import { asObject, asText, valueAt } from '../../src/base/json-object.ts';
import { isSameResource } from './kinds.ts';
import type { Write } from './writes.ts';

/** What a set of writes would do. */
export interface Effects extends Pick<Plan, 'hidden' | 'objects'> {
  /** Also has the effects on objects that the user may not read. */
  readonly types: ReadonlySet<EffectType>;
}

/** In ascending order: no confirmation, a click, and a typed name. */
export const harms = ['none', 'disruption', 'erasure'] as const;
export type Severity = (typeof harms)[number];

export function findSeverity({ types }: Effects): Severity {
  if (types.has('Erase')) return 'erasure';
  const isDisruptive = (type: EffectType): boolean =>
    type === 'DoesNotFit' || severityOfEffects([type]) === 'disruption';
  return [...types].some(isDisruptive) ? 'disruption' : 'none';
}

/**
 * Adds the erasures of Operations that the plan has not reported. It leaves out an overwrite, and an instance that is blocked
 * now, whose disk is erased once that ends.
 */
export function withRequestedErasures(plan: Effects, writes: readonly Write[]): Effects {
  const requested = writes.flatMap(({ action, resource, object }): readonly PlannedObject[] => {
    if (action === 'Delete' || action === 'Patch' || !isSameResource(resource, operations)) return [];
    const spec = asObject(valueAt(object, ['spec']));
    const isOverwrite = spec['overwrite'] === true;
    if (!isOverwrite && spec['action'] !== 'Rebuild' && spec['action'] !== 'Restore') return [];
    const name = asText(valueAt(spec, ['to', 'name']) ?? valueAt(spec, ['of', 'name']));
    const { namespace = '' } = object.metadata;
    const isReported = plan.objects.some(
      (one) =>
        one.name === name && one.namespace === namespace && one.effects.some(({ type }) => type === 'Erase'),
    );
    const effects = [{ type: 'Erase', message: 'its current data is replaced' }] as const;
    const kind = asText(valueAt(spec, ['of', 'kind']));
    return isReported ? [] : [{ apiVersion: resource.apiVersion, kind, namespace, name, effects }];
  });
  if (requested.length === 0) return plan;
  return { ...plan, objects: [...requested, ...plan.objects], types: new Set([...plan.types, 'Erase']) };
}

export function findEffect(
  { objects }: Effects,
  { resource, object: { metadata } }: Write,
  wanted: EffectType,
): string | undefined {
  return objects
    .find(
      ({ kind, name, namespace }) =>
        name === metadata.name && kind === resource.kind && namespace === metadata.namespace,
    )
    ?.effects.find(({ type }) => type === wanted)?.message;
}

/** Returns each object with its consequences. Erasures come first, among the objects and within each. */
export function listConsequences({ objects }: Effects): readonly PlannedObject[] {
  const rank = (effect: Effect | undefined): number =>
    effect?.type === 'Erase'
      ? planSeverities.length
      : planSeverities.indexOf(severityOfEffects(effect ? [effect.type] : []));
  return objects
    .map((one) => ({
      ...one,
      effects: one.effects.filter(isConsequence).toSorted((a, b) => rank(b) - rank(a)),
    }))
    .filter(({ effects }) => effects.length > 0)
    .toSorted((a, b) => rank(b.effects[0]) - rank(a.effects[0]));
}

/** The page shows the changed fields and the refusals of the change itself elsewhere. */
function isConsequence({ type, cause, to }: Effect): boolean {
  return cause !== undefined || to !== undefined || !['Change', 'Create', 'Refused'].includes(type);
}
