// A tombstone keeps the manifest of an object that Muster has deleted from creating it again. The tombstones of one kind and
// namespace share a ConfigMap in muster-system, where tenants cannot forge one, and where their number has a limit. Those
// of Secrets share a Secret, because a viewer could test guesses against their digests.
import { configMaps, namespaces, secrets, type ConfigMap, type Secret } from '../../api/builtin.ts';
import { hasFeature } from '../../api/cluster/features.ts';
import { notRecreatedCause } from '../../api/declared/refusals.ts';
import { decodeSecretText, encodeSecretText } from '../../api/formats/secret-text.ts';
import { tombstoneRules } from '../../api/generated/own-writes.ts';
import { clusters, instances, snapshots } from '../../api/generated/resources.ts';
import { musterGroup, musterVersion } from '../../api/meta.ts';
import { clusterName, managedByLabel, managedByMuster, systemNamespace } from '../../api/names.ts';
import { snapshotSources } from '../../api/storage/snapshot-source.ts';
import { isJsonObject, parseJson, valueAt, type JsonObject } from '../../base/json-object.ts';
import type { AdmissionResult, WriteDeps } from '../admission/admission-rule.ts';
import { viewStore, type StoreView } from '../admission/store-view.ts';
import { typeOfObject } from '../managed-fields/typed/field-type.ts';
import { metadataOf } from '../registry/metadata-of.ts';
import { prepareCreate } from '../registry/prepare-object.ts';
import { forbiddenWrite } from '../registry/refusals.ts';
import type { ResourceKind } from '../registry/resource-kind.ts';
import { prefixOf, storageKey, type NamespacedName } from '../registry/storage-key.ts';
import { listDeclarations } from './declarations.ts';
import { digestManifest, isSameManifest, type ManifestDigest } from './manifest-digest.ts';

interface Tombstone {
  readonly name: string;
  readonly cause: string;
  /** What the object has become, such as `web2` or `web in namespace shop`. */
  readonly successor?: string | undefined;
  /** One for each tool that declared the object. */
  readonly manifests: readonly ManifestDigest[];
}

export type Burial = Pick<Tombstone, 'cause' | 'successor'>;
export type Companions = Required<Omit<AdmissionResult, 'object'>>;
type TombstoneDeps = Pick<WriteDeps, 'clock' | 'registry' | 'store'>;

export const noCompanions: Companions = { companions: [], conditions: [] };
const dataKey = 'tombstones.json';
const limits = { count: 500, chars: 500_000 };
const buriedKinds = new Set(tombstoneRules.values().flatMap(({ kinds }) => kinds));

/** Returns the write that stores the tombstones of objects of one namespace. An object without a manifest needs none. */
export function buildTombstoneWrite(
  deps: TombstoneDeps,
  kind: ResourceKind,
  objects: readonly JsonObject[],
  burial: Burial,
): Companions {
  const [first] = objects;
  const isListed = tombstoneRules.get(burial.cause)?.kinds.includes(kind.served.kind) === true;
  if (first === undefined || !isListed || !mayBeBuried(kind)) return noCompanions;
  const added = objects.flatMap((stored): Tombstone | [] => {
    const manifests = listDeclarations(stored, typeOfObject(kind.served.schema)).map((one) =>
      digestManifest(stored, one),
    );
    return manifests.length === 0 ? [] : { name: metadataOf(stored).name, ...burial, manifests };
  });
  if (added.length === 0) return noCompanions;
  const place = metadataOf(first);
  const others = readTombstones(deps, kind, place).filter(
    ({ name }) => !added.some((one) => one.name === name),
  );
  return writeTombstones(deps, kind, place, [...added, ...others]);
}

/** Also covers the object's Snapshots, which have gone with its disk, and whose manifests would take new ones. */
export function buildDeletionTombstones(
  deps: TombstoneDeps,
  kind: ResourceKind,
  stored: JsonObject,
  burial: Burial,
): Companions {
  const own = buildTombstoneWrite(deps, kind, [stored], burial);
  const snapshotKind = deps.registry.find(musterGroup, musterVersion, snapshots.plural);
  if (snapshotKind === undefined || !Object.hasOwn(snapshotSources, kind.served.kind)) return own;
  const { name, namespace } = metadataOf(stored);
  const taken = viewStore(deps.store)
    .list(snapshots, namespace)
    .filter(({ spec: { of } }) => of.kind === kind.served.kind && of.name === name)
    .map((one) => ({ ...one }));
  const theirs = buildTombstoneWrite(deps, snapshotKind, taken, {
    ...burial,
    successor: `a snapshot of ${burial.successor ?? ''}`,
  });
  return {
    companions: [...own.companions, ...theirs.companions],
    conditions: [...own.conditions, ...theirs.conditions],
  };
}

interface Write {
  readonly place: NamespacedName;
  /** The manifest, if the write applies one. */
  readonly manifest: JsonObject | undefined;
}

/** Refuses the manifest that a tombstone was written for. Any other creation of that name removes the tombstone. */
export function checkCreation(deps: TombstoneDeps, kind: ResourceKind, write: Write): Companions {
  const all = readTombstones(deps, kind, write.place);
  const found = all.find(({ name }) => name === write.place.name);
  if (found === undefined) return noCompanions;
  refuseIfBuried(kind, found, write);
  const others = all.filter((one) => one !== found);
  return isPermanent(found) ? noCompanions : writeTombstones(deps, kind, write.place, others);
}

/** Refuses that manifest also while the deletion is in progress, and where it would put a revoked value over a new one. */
export function checkUpdate(
  deps: TombstoneDeps,
  kind: ResourceKind,
  stored: JsonObject,
  manifest: JsonObject,
): void {
  const place = metadataOf(stored);
  const found = readTombstones(deps, kind, place).find(({ name }) => name === place.name);
  if (found !== undefined && (place.deletionTimestamp !== undefined || isPermanent(found)))
    refuseIfBuried(kind, found, { place, manifest });
}

function isPermanent({ cause }: Tombstone): boolean {
  return tombstoneRules.get(cause)?.isPermanent === true;
}

function refuseIfBuried(
  kind: ResourceKind,
  { cause, successor = '', manifests }: Tombstone,
  { place, manifest }: Write,
): void {
  if (manifest === undefined || !manifests.some((one) => isSameManifest(one, manifest))) return;
  const was = `${tombstoneRules.get(cause)?.was ?? 'deleted'}${successor === '' ? '' : ` to ${successor}`}`;
  const canReturn = cause === 'Renamed' && kind.prefix === prefixOf(instances);
  const back = canReturn ? `set spec.renamedFrom: ${successor} to rename it back, ` : '';
  const message = `it was ${was}, so the same manifest does not create it again; remove the manifest, ${back}or change one of its values to get a new object`;
  throw forbiddenWrite(kind, place.name, message, { reason: notRecreatedCause, message });
}

function mayBeBuried({ served: { group, kind } }: ResourceKind): boolean {
  return (group === musterGroup || group === '') && buriedKinds.has(kind);
}

function nameHolder(plural: string, { namespace }: NamespacedName): Required<NamespacedName> {
  return {
    namespace: systemNamespace,
    name: ['tombstones', plural, namespace].filter(Boolean).join('.'),
  };
}

/** Returns the names that an instance had, and under which a manifest no longer creates one. */
export function listFormerNames(view: StoreView, instance: NamespacedName): readonly string[] {
  return readStored(view, instances.plural, instance)
    .filter(({ cause, successor }) => cause === 'Renamed' && successor === instance.name)
    .map(({ name }) => name);
}

function readTombstones(
  { store }: TombstoneDeps,
  kind: ResourceKind,
  place: NamespacedName,
): readonly Tombstone[] {
  return mayBeBuried(kind) ? readStored(viewStore(store), kind.served.plural, place) : [];
}

function readStored(view: StoreView, plural: string, place: NamespacedName): readonly Tombstone[] {
  const name = nameHolder(plural, place);
  const hidden = isHidden(view, plural) ? view.get<Secret>(secrets, name) : undefined;
  const found = hidden ?? view.get<ConfigMap>(configMaps, name);
  if (found === undefined) return [];
  // The garbage collector may not yet have deleted those of an earlier namespace with this name.
  const owner = place.namespace === undefined ? undefined : view.get(namespaces, { name: place.namespace });
  if (found.metadata.ownerReferences?.[0]?.uid !== owner?.metadata.uid) return [];
  const text = found.data?.[dataKey] ?? '';
  const list = parseJson(hidden === undefined ? text : decodeSecretText(text));
  return Array.isArray(list) ? list.filter(isTombstone) : [];
}

function isHidden(view: StoreView, plural: string): boolean {
  return (
    plural === secrets.plural &&
    hasFeature(view.get(clusters, { name: clusterName })?.status, 'privateTombstones')
  );
}

/** Returns the writes that move the tombstones of Secrets out of the ConfigMaps that levels below 8 use. */
export function listHidingWrites(deps: TombstoneDeps): readonly Companions[] {
  const kind = deps.registry.find('', 'v1', secrets.plural);
  if (kind === undefined || !isHidden(viewStore(deps.store), secrets.plural)) return [];
  const prefix = `${storageKey(prefixOf(configMaps), nameHolder(secrets.plural, { name: '' }))}.`;
  return deps.store.range(prefix).entries.map(({ key, revision }) => {
    const place = { namespace: key.slice(prefix.length), name: '' };
    const { companions, conditions } = writeTombstones(deps, kind, place, readTombstones(deps, kind, place));
    return {
      companions: [...companions, { kind: 'delete', key }],
      conditions: [...conditions, { key, revision }],
    };
  });
}

/** An administrator may have edited the ConfigMap. */
function isTombstone(value: unknown): value is Tombstone {
  const manifests = valueAt(value, ['manifests']);
  return Array.isArray(manifests) && manifests.every((one) => isJsonObject(valueAt(one, ['values'])));
}

/** `tombstones` begins with the newest. */
function writeTombstones(
  { store, registry, clock }: TombstoneDeps,
  kind: ResourceKind,
  place: NamespacedName,
  tombstones: readonly Tombstone[],
): Companions {
  const holder = isHidden(viewStore(store), kind.served.plural) ? secrets : configMaps;
  const holderKind = registry.find('', 'v1', holder.plural);
  if (holderKind === undefined) return noCompanions;
  const name = nameHolder(kind.served.plural, place);
  const key = storageKey(holderKind.prefix, name);
  const entry = store.get(key);
  const conditions = [{ key, revision: entry?.revision ?? 0 }];
  if (tombstones.length === 0) return { companions: [{ kind: 'delete', key }], conditions };
  const owner =
    place.namespace === undefined ? undefined : viewStore(store).get(namespaces, { name: place.namespace });
  const metadata = {
    ...name,
    labels: { [managedByLabel]: managedByMuster },
    ...(owner && {
      ownerReferences: [
        { apiVersion: 'v1', kind: owner.kind, name: owner.metadata.name, uid: owner.metadata.uid },
      ],
    }),
  };
  const text = encodeNewest(tombstones);
  const data = { [dataKey]: holder === secrets ? encodeSecretText(text) : text };
  const fresh = prepareCreate(holderKind, { metadata, data }, name, clock.now()).object;
  const { uid, creationTimestamp } = metadataOf(entry === undefined ? fresh : holderKind.codec.decode(entry));
  const object = { ...fresh, metadata: { ...metadataOf(fresh), uid, creationTimestamp } };
  return { companions: [{ kind: 'put', key, value: holderKind.codec.encode(object) }], conditions };
}

function encodeNewest(tombstones: readonly Tombstone[]): string {
  let chars = 0;
  const texts = tombstones.slice(0, limits.count).map((one) => JSON.stringify(one));
  return `[${texts.filter(({ length }) => (chars += length) <= limits.chars).join(',')}]`;
}
