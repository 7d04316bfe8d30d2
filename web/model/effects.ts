import {
  levelOfEffects,
  planLevels,
  type Effect,
  type EffectType,
  type Plan,
  type PlannedObject,
} from '../../src/api/plan.ts';
import type { Write } from './writes.ts';

/** What a set of writes would do. */
export interface Effects extends Pick<Plan, 'hidden' | 'objects'> {
  /** Also has the effects on objects that the user may not read. */
  readonly types: ReadonlySet<EffectType>;
}

/** In ascending order: no confirmation, a click, and a typed name. */
export const harms = ['none', 'disruption', 'erasure'] as const;
export type Harm = (typeof harms)[number];

export function findHarm({ types }: Effects): Harm {
  if (types.has('Erase')) return 'erasure';
  const isDisruptive = (type: EffectType): boolean =>
    type === 'DoesNotFit' || levelOfEffects([type]) === 'disruption';
  return [...types].some(isDisruptive) ? 'disruption' : 'none';
}

export function findRefusal(
  { objects }: Effects,
  { resource, object: { metadata } }: Write,
): string | undefined {
  return objects
    .find(
      ({ kind, name, namespace }) =>
        name === metadata.name && kind === resource.kind && namespace === metadata.namespace,
    )
    ?.effects.find(({ type }) => type === 'Refused')?.message;
}

/** Returns each object with its consequences. Erasures come first, among the objects and within each. */
export function listConsequences({ objects }: Effects): readonly PlannedObject[] {
  const rank = (effect: Effect | undefined): number =>
    effect?.type === 'Erase'
      ? planLevels.length
      : planLevels.indexOf(levelOfEffects(effect ? [effect.type] : []));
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
