import { findCondition } from '../api/conditions.ts';
import type { Image } from '../api/generated/image.ts';
import { markRules } from '../api/generated/marks.ts';
import type { Profile } from '../api/generated/profile.ts';
import { membersWithImage } from '../api/image/image-source.ts';
import { defaultProfile } from '../api/names.ts';
import { copyOfAnnotation, isImage, isShareable, originalOfSharedCopy } from '../api/sharing.ts';
import { sha256Hex } from '../base/sha256-hex.ts';
import { mergeDiff } from '../runtime/commit.ts';

type Shared = Image | Profile;

/** One write of a copy: a creation if `stored` is absent, or a deletion if `wanted` is absent. */
export type CopyChange =
  | { readonly stored: Shared; readonly wanted: Shared | undefined }
  | { readonly stored: undefined; readonly wanted: Shared };

/** Returns the writes that make the copies among `present` match `originals`. Both are of one kind. */
export function planSharedCopies(
  namespace: string,
  originals: readonly Shared[],
  present: readonly Shared[],
): readonly CopyChange[] {
  const byName = new Map(present.map((one) => [one.metadata.name, one]));
  const kept = new Set<Shared | undefined>();
  const changes = originals.filter(isShareable).flatMap((original): CopyChange[] => {
    const names = listNames(original);
    const stored = names.map((name) => byName.get(name)).find((one) => one && isCopyOf(one, original));
    const name = stored?.metadata.name ?? names.find((one) => !byName.has(one));
    kept.add(stored);
    if (name === undefined || (stored === undefined && isAboutToGo(byName.get(original.metadata.name))))
      return [];
    const wanted = buildCopy(original, stored ?? { metadata: { namespace, name } });
    return stored !== undefined && mergeDiff(stored, wanted) === undefined ? [] : [{ stored, wanted }];
  });
  const stale = present.filter(
    (one) =>
      !kept.has(one) &&
      originalOfSharedCopy(one) !== undefined &&
      one.metadata.deletionTimestamp === undefined,
  );
  return [...stale.map((stored) => ({ stored, wanted: release(stored) })), ...changes];
}

/** A new copy waits for the name of a deleted one that nothing uses, because instances ask for it by that name. */
function isAboutToGo(one: Shared | undefined): boolean {
  const { reason = '' } = findCondition(one?.status, 'InUse') ?? {};
  return one?.metadata.deletionTimestamp !== undefined && !['DeletionBlocked', 'Referenced'].includes(reason);
}

/**
 * Returns the possible names of a copy. An image has a second name, because the copy of its former content keeps the
 * first one while instances use it.
 */
function listNames(original: Shared): readonly string[] {
  const { name } = original.metadata;
  if (!isImage(original)) return [name];
  return [name, `image-${sha256Hex(`${name} ${original.status?.digest ?? ''}`).slice(0, 8)}`];
}

/**
 * Whether the object is the copy of this original. The profile `default` that every namespace starts with becomes the
 * copy; the namespace's other objects are left alone.
 */
function isCopyOf(one: Shared, original: Shared): boolean {
  if (one.metadata.deletionTimestamp !== undefined) return false;
  const isMarked = originalOfSharedCopy(one) === original.metadata.name;
  if (isImage(one) && isImage(original)) return isMarked && one.spec.digest === original.status?.digest;
  return isMarked || one.metadata.name === defaultProfile;
}

function buildCopy(
  original: Shared,
  base: Pick<Shared, 'metadata'> & { readonly status?: object | undefined },
): Shared {
  const { apiVersion, kind, metadata } = original;
  const isCarried = (key: string): boolean => markRules.get(key)?.copy === 'shared';
  const annotations = Object.fromEntries([
    ...Object.entries(base.metadata.annotations ?? {}).filter(([key]) => !isCarried(key)),
    ...Object.entries(metadata.annotations ?? {}).filter(([key]) => isCarried(key)),
    [copyOfAnnotation, metadata.name] as const,
  ]);
  const copy = { ...base, apiVersion, kind, metadata: { ...base.metadata, annotations } };
  return {
    ...copy,
    spec: isImage(original) ? buildImageSpec(original, copy) : original.spec,
  };
}

/** Builds the spec of a shared Image's copy. Its source is a member that holds the original, and so has the content. */
function buildImageSpec(original: Image, { spec: before, status }: Partial<Image>): Image['spec'] {
  const { type, description } = original.spec;
  const former = before?.source.member;
  const holders = membersWithImage(original);
  const member = status?.digest !== undefined || holders.includes(former ?? '') ? former : holders[0];
  const digest = original.status?.digest;
  return { source: { file: 'shared', member }, digest, type, description };
}

/** Ends the sharing of a copy. A namespace keeps its profile `default`, with the devices that a new namespace would get. */
function release(stored: Shared): Shared | undefined {
  if (isImage(stored) || stored.metadata.name !== defaultProfile) return undefined;
  const { [copyOfAnnotation]: _mark, ...annotations } = stored.metadata.annotations ?? {};
  return { ...stored, metadata: { ...stored.metadata, annotations }, spec: { devices: stored.spec.devices } };
}
