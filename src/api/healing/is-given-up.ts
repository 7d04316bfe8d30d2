import type { ObjectMeta } from '../meta.ts';
import { compromisedAnnotation, forceRemovalAnnotation } from '../names.ts';

/** Whether a user has forced the member's removal, which abandons all data that only its host has. */
export function isForceRemoved({ annotations }: Pick<ObjectMeta, 'annotations'>): boolean {
  return [compromisedAnnotation, forceRemovalAnnotation].some((name) => annotations?.[name] === 'true');
}
