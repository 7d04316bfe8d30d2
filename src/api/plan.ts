import { musterApiVersion, type KubernetesObject } from './meta.ts';

/** A virtual resource. A POST returns what a set of changes would do. */
export const plans = { apiVersion: musterApiVersion, kind: 'Plan', plural: 'plans', namespaced: false };

export const planPath = `/apis/${plans.apiVersion}/${plans.plural}`;

export interface PlanSpec {
  /** The namespace of objects that name none. */
  readonly namespace?: string | undefined;
  /** Manifests, which are planned as `kubectl apply` would send them. */
  readonly files?: readonly { readonly file: string; readonly text: string }[] | undefined;
  /** Individual writes, which are planned after the manifests. */
  readonly changes?: readonly PlanChange[] | undefined;
  /** Makes each apply a server-side apply. */
  readonly serverSide?: { readonly fieldManager: string; readonly force?: boolean | undefined } | undefined;
  /** Also deletes the objects with these labels that are not in the files. */
  readonly pruneSelector?: string | undefined;
  /** Applies and prunes the files as this GitRepository would. */
  readonly repository?: string | undefined;
  /** A Secret in `namespace` whose age keys decrypt the files. A repository has its own. */
  readonly decryptionSecretName?: string | undefined;
}

export interface PlanChange {
  /** The object of a `Patch` is a JSON merge patch, with the type and name of its target. */
  readonly action: 'Apply' | 'Create' | 'Delete' | 'Patch';
  readonly object: KubernetesObject;
}

/** The levels of a plan's effects, in ascending order of severity. */
export const planSeverities = ['none', 'changes', 'disruption', 'data-loss', 'failure'] as const;
export type PlanSeverity = (typeof planSeverities)[number];

const effectLevels = {
  Create: 'changes',
  Change: 'changes',
  NeedsRestart: 'changes',
  Start: 'changes',
  Delete: 'changes',
  Restart: 'disruption',
  Stop: 'disruption',
  Move: 'disruption',
  AtRisk: 'disruption',
  Erase: 'data-loss',
  DoesNotFit: 'failure',
  Blocked: 'failure',
  Refused: 'failure',
} as const satisfies Readonly<Record<string, PlanSeverity>>;

export type EffectType = keyof typeof effectLevels;

export const effectTypes = Object.keys(effectLevels) as readonly EffectType[]; // the keys of the table above

export interface Effect {
  readonly type: EffectType;
  readonly message: string;
  /** The paths that a `Change` touches. Never their values, which may be secret. */
  readonly fields?: readonly string[];
  /** The members or pools of a `Move`. `to` is also the member of a new instance. */
  readonly from?: string;
  readonly to?: string;
  /** Set on a `Stop` of traffic on this network: a NIC is cut off while its instance runs, or a forward stops serving. */
  readonly network?: string;
  /** Set on the `Erase` of a root disk that its set has declared disposable. */
  readonly isDisposable?: true;
  /** Set on the `AtRisk` of an instance that loses a volume. */
  readonly isDetach?: true;
  /** The changed object that leads to this effect, if it is another one. */
  readonly cause?: string;
}

export interface PlannedObject {
  readonly apiVersion: string;
  readonly kind: string;
  readonly namespace?: string;
  readonly name: string;
  readonly file?: string;
  readonly line?: number;
  /** Empty for an object in the request that would stay unchanged. */
  readonly effects: readonly Effect[];
}

export type EffectCounts = Partial<Readonly<Record<EffectType, number>>>;

export interface Plan {
  readonly apiVersion: string;
  readonly kind: string;
  /** The level of the most severe effect. */
  readonly level: PlanSeverity;
  /** The number of objects with each effect, including the hidden ones. */
  readonly counts: EffectCounts;
  readonly objects: readonly PlannedObject[];
  /** The number of affected objects that the caller may not read, and that are not listed. */
  readonly hidden: number;
  readonly warnings: readonly string[];
}

export function severityOfEffects(types: readonly EffectType[]): PlanSeverity {
  return planSeverities.findLast((level) => types.some((type) => effectLevels[type] === level)) ?? 'none';
}

/** Counts the objects whose erasure is a loss. One that the caller may not read always is. */
export function countLosses({ counts, objects }: Plan): number {
  const disposable = objects.filter(({ effects }) => effects.some(({ isDisposable }) => isDisposable));
  return (counts.Erase ?? 0) - disposable.length;
}

export function losesData(plan: Plan): boolean {
  return (
    countLosses(plan) > 0 || plan.objects.some(({ effects }) => effects.some(({ isDetach }) => isDetach))
  );
}

export function exceedsSeverity(level: PlanSeverity, allowed: PlanSeverity): boolean {
  return planSeverities.indexOf(level) > planSeverities.indexOf(allowed);
}

export interface ObjectEffect {
  readonly object: PlannedObject;
  readonly effect: Effect;
}

/** Erasures come first, so that blocked or unplaceable objects cannot push them out of a truncated list. */
export function listEffectsBySeverity({ objects }: Pick<Plan, 'objects'>): readonly ObjectEffect[] {
  const rankOf = ({ effect: { type } }: ObjectEffect): number =>
    type === 'Erase' ? effectTypes.length : effectTypes.indexOf(type);
  return objects
    .flatMap((object) => object.effects.map((effect) => ({ object, effect })))
    .toSorted((a, b) => rankOf(b) - rankOf(a));
}

export const effectLabels: Readonly<Record<EffectType, string>> = {
  Create: 'create',
  Change: 'change',
  NeedsRestart: 'needs restart',
  Start: 'start',
  Delete: 'delete',
  Restart: 'restart',
  Stop: 'stop',
  Move: 'move',
  AtRisk: 'at risk',
  Erase: 'erase',
  DoesNotFit: 'does not fit',
  Blocked: 'blocked',
  Refused: 'refused',
};

export function describeEffect({ message, cause }: Effect): string {
  return cause === undefined ? message : `${message} (caused by ${cause})`;
}

export function describeCounts(counts: EffectCounts): string {
  const parts = effectTypes.flatMap((type) => (counts[type] ? `${effectLabels[type]}: ${counts[type]}` : []));
  return parts.length === 0 ? 'no changes' : parts.join(', ');
}
