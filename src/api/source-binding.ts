// A rename or a move names the object that it takes the disk from, and deletes. A name can be reused, so the API server records
// which object had it. The record is an annotation, because the previous release keeps that, and so does a saved manifest.
import type { KubernetesObject, ObjectMeta } from './meta.ts';

export const sourceAnnotation = 'muster.dev/source';

/** The UID is empty if no object has the name. Such a request is bound to nothing. */
export function formatSourceBinding(name: string, uid = ''): string {
  return `${name}/${uid}`;
}

/** The annotation counts only for the name that it was written for, so that an edited copy of a manifest is a new request. */
export function readSourceBinding({ annotations }: ObjectMeta, name: string): string | undefined {
  const binding = annotations?.[sourceAnnotation];
  return binding?.startsWith(formatSourceBinding(name)) === true ? binding : undefined;
}

/** Whether `source`, which has the name in the request, is the object that had it when the request was written. */
export function isBoundTo(request: KubernetesObject, { metadata: source }: KubernetesObject): boolean {
  const binding = readSourceBinding(request.metadata, source.name);
  if (binding !== undefined) return binding === formatSourceBinding(source.name, source.uid);
  // An earlier release stored the request, which cannot have meant an object that was created after it.
  return !(Date.parse(source.creationTimestamp ?? '') > Date.parse(request.metadata.creationTimestamp ?? ''));
}
