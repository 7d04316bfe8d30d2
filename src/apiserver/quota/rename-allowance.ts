import { isDeepStrictEqual } from 'node:util';
import type { Instance } from '../../api/generated/instance.ts';
import { instances } from '../../api/generated/resources.ts';
import { isRenameSource } from '../../api/placement/is-renamed-from.ts';
import type { StoreReader } from '../../consensus/store/store.ts';
import { viewStore } from '../admission/store-view.ts';
import type { CountedWrite } from './evaluate-write.ts';
import { instancePrefix } from './prefixes.ts';

/**
 * Whether the write begins a rename, which creates an instance with the same resources as the one that it replaces. Such a
 * write may push a namespace over its quota, unless it is already over. So a full namespace allows one rename at a time, and
 * no other addition until the old instance is gone.
 */
export function beginsRename({ kind, object, place, stored }: CountedWrite, store: StoreReader): boolean {
  if (kind.prefix !== instancePrefix || stored !== undefined) return false;
  const successor = object as unknown as Instance; // validated before admission
  const { spec } = successor;
  const former = viewStore(store).get(instances, { ...place, name: spec.renamedFrom ?? '' });
  if (former?.status?.imageDigest === undefined || former.metadata.deletionTimestamp !== undefined)
    return false;
  if (!isRenameSource(successor, former)) return false;
  const fields = ['devices', 'profiles', 'resources', 'type'] as const;
  return fields.every((field) => isDeepStrictEqual(spec[field], former.spec[field]));
}

/** Whether the write drops `renamedFrom` before the old disk has arrived, which turns a rename into a new instance. */
export function abandonsRename({ kind, object, stored }: CountedWrite): boolean {
  if (kind.prefix !== instancePrefix || stored === undefined) return false;
  const before = stored.object as unknown as Instance; // validated before admission
  const after = object as unknown as Instance; // validated before admission
  const { renamedFrom } = before.spec;
  return (
    renamedFrom !== undefined &&
    renamedFrom !== after.spec.renamedFrom &&
    before.status?.imageDigest === undefined
  );
}
