import { isDeepStrictEqual } from 'node:util';
import { isWritable } from '../../api/capture/with-volumes.ts';
import type { Instance } from '../../api/generated/instance.ts';
import { instances, profiles, storageVolumes } from '../../api/generated/resources.ts';
import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import { lxdManager } from '../../api/names.ts';
import { listWriters, listWrittenVolumes, secondWriterCause } from '../../api/storage/volume-writers.ts';
import { valueAt } from '../../base/json-object.ts';
import type { Condition, StoredEntry, StoreReader, WriteOperation } from '../../consensus/store/store.ts';
import { storedBytesInclude } from '../builtin-controllers/ownership-index.ts';
import { identifyRole } from '../declared/identify-writer.ts';
import { prefixOf, storageKey } from '../registry/storage-key.ts';
import { fieldCause, invalidObject } from '../schema/field-cause.ts';
import type { AdmissionRequest, AdmissionRule } from './admission-rule.ts';
import { viewStore, type StoreView } from './store-view.ts';

/** A namespace, as it is stored or as it would be after a write. */
interface Scope {
  readonly store: StoreReader;
  readonly view: StoreView;
  readonly namespace: string;
  /** The instance that is being written. */
  readonly written?: string;
  /** A profile is being written. */
  readonly isOfProfile?: boolean;
}

/** Refuses the write that would give a volume its second writer, whether it is to an instance, a profile or the volume. */
export const admitVolumeWriters: AdmissionRule = (request, { store }) => {
  const { kind, object, place, subresource } = request;
  if (object === undefined || subresource !== undefined || isDecidedElsewhere(request)) return undefined;
  const before: Scope = { store, view: viewStore(store), namespace: place.namespace ?? '' };
  if (kind.prefix === prefixOf(storageVolumes)) checkVolume(request, before);
  const isInstance = kind.prefix === prefixOf(instances);
  if (!isInstance && kind.prefix !== prefixOf(profiles)) return undefined;
  const view = viewStore(store, { prefix: kind.prefix, place, object });
  const after: Scope = { ...before, view, ...(isInstance ? { written: place.name } : { isOfProfile: true }) };
  const conditions: Condition[] = [];
  const companions: WriteOperation[] = [];
  for (const name of isInstance ? listAddedVolumes(request, after) : listProfileVolumes(request, after)) {
    const volume = view.get(storageVolumes, { ...place, name });
    if (!isWritable(volume) || volume?.spec.shared === true) continue;
    const former = readWriters(before, name);
    const writers = readWriters(after, name);
    if (writers.every((one) => former.includes(one))) continue;
    // One that has several writers already stays usable. One that does not exist is checked when it is created.
    if (volume !== undefined && former.length < 2 && writers.length > 1 && !isLxdAttachment(request, volume))
      throw refuse(request, 'spec.devices', name, writers);
    // Each new writer rewrites the volume, so that two of them cannot both take it for unused.
    const key = storageKey(prefixOf(storageVolumes), { ...place, name });
    const entry = store.get(key);
    conditions.push({ key, revision: entry?.revision ?? 0 });
    if (entry !== undefined) companions.push({ kind: 'put', key, value: entry.value });
  }
  return { conditions, companions };
};

/** Returns the volumes that only this instance writes. They are a part of it, like its root disk. */
export function listOwnVolumes(store: StoreReader, { metadata, spec }: Instance): readonly string[] {
  const scope: Scope = { store, view: viewStore(store), namespace: metadata.namespace ?? '' };
  return listWrittenVolumes(spec, profilesOf(scope)).filter((name) => {
    const volume = scope.view.get(storageVolumes, { ...metadata, name });
    return volume !== undefined && isWritable(volume) && readWriters(scope, name).length === 1;
  });
}

/** Returns another instance that writes to the volume. */
export function findOtherWriter(
  store: StoreReader,
  { metadata }: Instance,
  volume: string,
): string | undefined {
  const scope: Scope = { store, view: viewStore(store), namespace: metadata.namespace ?? '' };
  return readWriters(scope, volume).find((name) => name !== metadata.name);
}

/** The source of a Transfer or an adoption has accepted these writers. */
function isDecidedElsewhere({ object, user }: AdmissionRequest): boolean {
  const isAdopted = valueAt(object, ['spec', 'from', 'kind']) === 'Adoption';
  return (
    valueAt(object, ['spec', 'hold']) !== undefined && (isAdopted || identifyRole({ user }) === 'transfer')
  );
}

/** LXD shares a file system among all instances that attach it. The volume's controller then records that. */
function isLxdAttachment({ options }: AdmissionRequest, { spec }: StorageVolume): boolean {
  return options?.['fieldManager'] === lxdManager && spec.contentType !== 'block' && spec.shared !== false;
}

function checkVolume(request: AdmissionRequest, scope: Scope): void {
  const volume = request.object as unknown as StorageVolume; // validated before admission
  const { shared } = volume.spec;
  const isRevoked = shared === false && valueAt(request.stored, ['spec', 'shared']) === true;
  if (!isWritable(volume) || shared === true || (request.stored !== undefined && !isRevoked)) return;
  const writers = readWriters(scope, request.place.name);
  if (writers.length > 1) throw refuse(request, 'spec.shared', request.place.name, writers);
}

function listAddedVolumes({ object, stored }: AdmissionRequest, scope: Scope): readonly string[] {
  const [former = [], wanted = []] = [stored, object].map(
    (one) => one && listWrittenVolumes((one as unknown as Instance).spec, profilesOf(scope)), // validated before admission
  );
  // Without `renamedFrom`, the former name is a writer again.
  const [was, is] = [stored, object].map((one) => valueAt(one, ['spec', 'renamedFrom']));
  return wanted.filter((name) => was !== is || !former.includes(name));
}

/** Removing a device can uncover that of an earlier profile, so the volumes of all profiles count. */
function listProfileVolumes({ object, stored }: AdmissionRequest, scope: Scope): ReadonlySet<string> {
  const [former, wanted] = [stored, object].map((one) => valueAt(one, ['spec', 'devices']));
  if (isDeepStrictEqual(former, wanted)) return new Set();
  const all = [object as unknown as Instance, ...scope.view.list(profiles, scope.namespace)]; // a Profile has the same devices
  return new Set(
    all.flatMap(({ spec }) => Object.values(spec.devices ?? {}).flatMap(({ disk }) => disk?.volume ?? [])),
  );
}

/** Decodes only the instances that name the volume, unless a profile does. */
function readWriters(scope: Scope, volume: string): readonly string[] {
  const { namespace, store, view, written } = scope;
  const prefix = `${prefixOf(instances)}${namespace}/`;
  const isNamed = (entry: StoredEntry): boolean => storedBytesInclude(entry, `"${volume}"`);
  const isInProfile =
    scope.isOfProfile === true || store.range(`${prefixOf(profiles)}${namespace}/`).entries.some(isNamed);
  const names = store
    .range(prefix)
    .entries.filter((entry) => isInProfile || isNamed(entry))
    .map(({ key }) => key.slice(prefix.length));
  const found = [...new Set([...names, written ?? ''])].flatMap(
    (name) => view.get(instances, { namespace, name }) ?? [],
  );
  return listWriters(volume, found, profilesOf(scope));
}

function profilesOf({ namespace, view }: Scope): Parameters<typeof listWrittenVolumes>[1] {
  return (name) => view.get(profiles, { namespace, name });
}

function refuse(
  { kind, place }: AdmissionRequest,
  field: string,
  volume: string,
  writers: readonly string[],
): Error {
  const problem =
    `instances ${writers.slice(0, 2).join(' and ')} would both write to volume ${volume}; attach it read-only, ` +
    'or set its spec.shared (security.shared=true) if its data allows several writers';
  return invalidObject(kind.served, place.name, [
    { ...fieldCause.forbidden(field, problem), reason: secondWriterCause },
  ]);
}
