import { isDeepStrictEqual } from 'node:util';
import type { InstanceSet } from '../../api/generated/instance-set.ts';
import { identityOf } from '../../api/identity.ts';
import {
  hashTemplate,
  sameTemplateAnnotation,
  buildNewRevisionAnnotation,
} from '../../api/instance/instance-set.ts';
import { findReferences, isDependency, resourceOfKind } from '../../api/references/find-references.ts';
import { instanceSetPrefix } from '../quota/prefixes.ts';
import type { AdmissionRule } from './admission-rule.ts';
import { type StoreView, viewStore } from './store-view.ts';

/** Keeps the version of a template that has followed a rename. A write from a file lacks it, and would replace every replica. */
export const admitTemplateVersion: AdmissionRule = ({ kind, object, stored, subresource }, { store }) => {
  if (
    kind.prefix !== instanceSetPrefix ||
    object === undefined ||
    stored === undefined ||
    subresource !== undefined
  )
    return undefined;
  const before = stored as unknown as InstanceSet; // validated before admission
  const after = object as unknown as InstanceSet; // validated before admission
  const [known, given] = [before, after].map(
    ({ metadata }) => metadata.annotations?.[sameTemplateAnnotation],
  );
  if (known === undefined) return undefined;
  // Another rename.
  if (given !== undefined && given !== known && hashTemplate(after) === hashTemplate(before))
    return undefined;
  const withPairs = (pairs: string): InstanceSet => ({
    ...after,
    metadata: {
      ...after.metadata,
      annotations: { ...after.metadata.annotations, [sameTemplateAnnotation]: pairs },
    },
  });
  const kept = withPairs(known);
  const isChange =
    hashTemplate(kept) === hashTemplate(before) && namesLaterObject(before, kept, viewStore(store));
  return {
    object: { ...object, metadata: (isChange ? withPairs(buildNewRevisionAnnotation(kept)) : kept).metadata },
  };
};

/** Whether a former name has been given to a new object, which the template now names in place of the renamed one. */
function namesLaterObject(before: InstanceSet, after: InstanceSet, view: StoreView): boolean {
  const [former = [], present = []] = [before, after].map((set) =>
    findReferences(set, isDependency).flatMap(({ targets }) => targets),
  );
  return present.some((target, index) => {
    const replaced = former[index];
    if (replaced === undefined || isDeepStrictEqual(replaced, target)) return false;
    const [was, is] = [replaced, target].map((one) => view.get(resourceOfKind(one.kind), one)?.metadata);
    // A renamed object may still exist under its old name for a moment.
    const isFollowing =
      was?.deletionTimestamp !== undefined || (was && is && identityOf(was) === identityOf(is));
    return (
      isFollowing === false &&
      Date.parse(is?.creationTimestamp ?? '') > Date.parse(was?.creationTimestamp ?? '')
    );
  });
}
