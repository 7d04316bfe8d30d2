import { instances } from '../../../src/api/generated/resources.ts';
import type { Observer } from '../record/observer.ts';

/** Returns a function that maps the UID of an instance or volume to its disk. A rename gives a disk another UID. */
export function identifyDisks(observer: Observer): (uid: string | undefined) => string {
  const former = new Map<string, string>();
  for (const { after } of observer.listChanges(instances))
    if (after?.status?.renamedTo !== undefined)
      former.set(after.status.renamedTo.uid, after.metadata.uid ?? '');
  const diskOf = (uid = ''): string => (former.has(uid) ? diskOf(former.get(uid)) : uid);
  return diskOf;
}
