import type { KubernetesObject } from '../api/meta.ts';
import { manifestAnnotation } from '../api/names.ts';

/** Returns the source that manages the object, from its annotation. */
export function sourceOf(object: KubernetesObject | undefined): string | undefined {
  return object?.metadata.annotations?.[manifestAnnotation]?.split('/', 1)[0];
}
