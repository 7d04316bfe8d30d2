import type { KubernetesObject } from '../../api/meta.ts';

/** On all that `muster adopt` makes: the server or cluster that it came from. */
export const sourceLabel = 'muster.dev/adopted-from';
/** What it is called there, as `formatOldName` has it. */
export const oldNameAnnotation = 'muster.dev/old-name';
/** Of an instance: another one may get its name there. */
export const oldIdAnnotation = 'muster.dev/old-id';
export const stageAnnotation = 'muster.dev/adoption';

/** Of an instance or a volume. While it is `copying` or `undone` it is held, and the original counts. */
export type Stage = 'confirmed' | 'copying' | 'taken' | 'undone';

export function stageOf(object: KubernetesObject | undefined): Stage | undefined {
  return object?.metadata.annotations?.[stageAnnotation] as Stage | undefined; // anything else matches no case
}

export function isOurs(stage: Stage | undefined): boolean {
  return stage === 'taken' || stage === 'confirmed';
}
