import type { ObjectMeta } from '../meta.ts';
import { compromisedAnnotation, forceRemovalAnnotation } from '../names.ts';

/** Whether a person has said of a member that the cluster is to do without all that only its host has. */
export function isGivenUp({ annotations }: Pick<ObjectMeta, 'annotations'>): boolean {
  return [compromisedAnnotation, forceRemovalAnnotation].some((name) => annotations?.[name] === 'true');
}
