import { clusterGroups, instances, instanceSets, profiles } from '../../api/generated/resources.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import {
  findReferences,
  isDependency,
  listReferringKinds,
  type ReferenceTarget,
  refersTo,
  listFields,
} from '../../api/references/find-references.ts';
import type { ReferenceField } from '../../api/references/reference-field.ts';
import { keyOf, type Resource } from '../../api/resource.ts';
import { memoize } from '../../base/memoize.ts';
import type { StoreReader, StoredEntry } from '../../consensus/store/store.ts';
import { storedBytesInclude } from '../builtin-controllers/ownership-index.ts';
import { prefixOf } from '../registry/storage-key.ts';
import { decodeStoredJson } from '../schema/decode-json.ts';
import { withDefaultReferences } from '../../api/references/list-held.ts';

type AnyResource = Resource<KubernetesObject>;

const namesShown = 3;

/** The kinds that hold the settings of instances that may not exist yet. */
export const templateKinds: readonly AnyResource[] = [profiles, instanceSets];

const byFieldName = new Map<string, (entry: StoredEntry) => boolean>();

/** Memoized, because deleting many instances would otherwise search all the others for each. */
function mayHave(entry: StoredEntry, { path }: ReferenceField): boolean {
  const name = path.findLast((word) => word !== '*' && word !== 'name') ?? '';
  const hasField =
    byFieldName.get(name) ?? memoize((one: StoredEntry) => storedBytesInclude(one, `"${name}":`));
  byFieldName.set(name, hasField);
  return hasField(entry);
}

/** Rules out most objects without decoding them. */
function listCandidates(
  store: StoreReader,
  from: AnyResource,
  { kind, name, namespace }: ReferenceTarget,
): readonly StoredEntry[] {
  const { entries } = store.range(prefixOf(from) + (from.namespaced && namespace ? `${namespace}/` : ''));
  // An object refers to these by omitting a field.
  if ((kind === profiles.kind || kind === clusterGroups.kind) && name === 'default') return entries;
  const fields = listFields(from.kind, (field) => isDependency(field) && field.kinds.includes(kind));
  return entries.filter(
    (entry) => fields.some((field) => mayHave(entry, field)) && storedBytesInclude(entry, `"${name}"`),
  );
}

/** Returns the objects whose own spec depends on the target. Reads the specs, because the condition `InUse` lags behind them. */
export function listReferrers(
  store: StoreReader,
  target: ReferenceTarget,
  among: readonly AnyResource[] = listReferringKinds(target.kind, isDependency),
): readonly KubernetesObject[] {
  // Instances come last, because a profile or a set stands for many of them.
  return among
    .toSorted(
      (a, b) =>
        Number(a === instances) - Number(b === instances) || Number(b === profiles) - Number(a === profiles),
    )
    .flatMap((one) => listCandidates(store, one, target))
    .map(decode)
    .filter(({ metadata }) => metadata.deletionTimestamp === undefined)
    .filter((one) => findReferences(one, isDependency).some((reference) => refersTo(reference, target)));
}

/** Names the first few, or returns undefined if there are none. */
export function nameReferrers(
  referrers: readonly KubernetesObject[],
  home: string | undefined,
): string | undefined {
  const names = referrers.map((one) => `${one.kind} ${home ? one.metadata.name : keyOf(one)}`);
  const more = names.length > namesShown ? ` and ${names.length - namesShown} more` : '';
  return names.length === 0 ? undefined : names.slice(0, namesShown).join(', ') + more;
}

function decode({ value }: StoredEntry): KubernetesObject {
  return withDefaultReferences(decodeStoredJson(value) as KubernetesObject); // validated when written
}
