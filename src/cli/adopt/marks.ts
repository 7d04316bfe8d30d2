import type { KubernetesObject } from '../../api/meta.ts';

/** Set on every object that `muster adopt` creates: the ID of the source server or cluster. */
export const sourceLabel = 'muster.dev/adopted-from';
/** The name in the source, as `formatSourceName` formats it. */
export const oldNameAnnotation = 'muster.dev/old-name';
/** An instance's ID in the source, where another instance may later get its name. */
export const oldIdAnnotation = 'muster.dev/old-id';
export const stageAnnotation = 'muster.dev/adoption';

/**
 * The adoption stage of an instance or volume. In `copying` and `undone`, the adopted object is held (`spec.hold`), and the
 * original is authoritative.
 */
export type AdoptionStage = 'confirmed' | 'copying' | 'taken' | 'undone';

export function stageOf(object: KubernetesObject | undefined): AdoptionStage | undefined {
  return object?.metadata.annotations?.[stageAnnotation] as AdoptionStage | undefined; // anything else matches no case
}

export function isTakenOverStage(stage: AdoptionStage | undefined): boolean {
  return stage === 'taken' || stage === 'confirmed';
}
