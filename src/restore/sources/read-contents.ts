import { buffer } from 'node:stream/consumers';
import { gunzipSync, gzipSync } from 'node:zlib';
import { configMaps, namespaces, secrets } from '../../api/builtin.ts';
import type {
  BackupRestore,
  BackupRestoreOf,
  BackupRestoreSpec,
} from '../../api/generated/backup-restore.ts';
import { instances, profiles } from '../../api/generated/resources.ts';
import { listReferencesWithProfiles } from '../../api/instance/inputs.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import { systemNamespace } from '../../api/names.ts';
import { nameSubject, type BackupIndex, type BackupItem } from '../../backup/backup-index.ts';
import type { OpenedBackup } from '../../backup/open-backup.ts';
import { isJsonObject, parseJson } from '../../base/json-object.ts';
import { parseTar } from '../../base/tar/plain-files.ts';
import { findObject, kindsWithContent, restoredKinds, selectKind } from '../kinds.ts';

export type Item = Pick<
  BackupItem,
  'digest' | 'kind' | 'metadataBytes' | 'name' | 'sizeBytes' | 'type' | 'uid'
>;

/** The part of a backup that one restore may need. Everything in it is cluster-scoped, or of one namespace. */
export interface BackupContents {
  readonly items: readonly Item[];
  readonly objects: readonly KubernetesObject[];
  /** The UIDs of the objects whose disks the backup should have, but lacks. */
  readonly missing?: readonly string[];
}

/** Stands for a digest that is not known until the whole disk has been read. */
export const unknownDigest = `sha256:${'0'.repeat(64)}`;

/** The size limit of a Secret. */
const maxPackedBytes = 1024 ** 2;
const maxUnpackedBytes = 128 * 1024 ** 2;

export function describeRestoreSubject({ kind, namespace, name = '' }: BackupRestoreOf): string {
  return kind === 'Namespace' ? `namespace ${namespace}` : nameSubject({ kind, namespace, name });
}

/** Whether the backup has the requested instance or volume, or for a namespace, any instance or volume in it. */
export function hasRequestedObject({ items }: BackupIndex, of: BackupRestoreOf): boolean {
  return items.some(
    ({ kind, namespace, name }) =>
      namespace === of.namespace &&
      (of.kind === 'Namespace' ? kind !== 'Image' : kind === of.kind && name === of.name),
  );
}

export async function readContents(
  { label, index, directory }: OpenedBackup,
  of: BackupRestoreOf,
  { isolated = false }: Pick<BackupRestoreSpec, 'isolated'>,
  signal: AbortSignal,
): Promise<BackupContents> {
  if (!hasRequestedObject(index, of))
    throw new Error(`backup ${label.id} does not contain ${describeRestoreSubject(of)}`);
  const own = index.items.filter(({ namespace }) => namespace === of.namespace);
  const captured = own.flatMap(({ object }) => object ?? []);
  const stored = parseStore(await buffer(directory.read(index.store, signal)), of.namespace);
  // Prefer the object in a backup item, which was recorded when the disk was captured, and so is newer than the copy of
  // the store.
  const all = [...new Map([...stored, ...captured].map((one) => [identify(one), one])).values()];
  const objects = (of.kind === 'Namespace' ? all : selectFor(of, isolated, all)).map((one) => {
    const { managedFields: _managedFields, ...metadata } = one.metadata;
    return { ...one, metadata };
  });
  const uids = new Set(objects.map(({ metadata }) => metadata.uid));
  const items = own
    .filter(({ uid }) => uids.has(uid))
    .map(({ kind, name, uid, digest, sizeBytes, metadataBytes, type }) => ({
      kind,
      name,
      uid,
      digest,
      sizeBytes,
      metadataBytes,
      ...(type && { type }),
    }));
  return { items, objects, missing: index.missing.map(({ uid }) => uid).filter((uid) => uids.has(uid)) };
}

function identify({ kind, metadata }: KubernetesObject): string {
  return `${kind}/${metadata.name}`;
}

function parseStore(archive: Buffer, namespace: string): readonly KubernetesObject[] {
  const wanted = restoredKinds.map(({ apiVersion, kind, plural, namespaced }) => {
    const group = apiVersion.includes('/') ? apiVersion.split('/')[0] : 'core';
    return { apiVersion, kind, prefix: `/registry/${group}/${plural}/${namespaced ? `${namespace}/` : ''}` };
  });
  const lines = (parseTar(archive).get('store.jsonl') ?? '').toString().split('\n');
  return lines
    .filter((line) => line !== '')
    .flatMap((line) => {
      const { key, value } = JSON.parse(line) as { key: string; value: string }; // the store's digest was verified
      const { apiVersion, kind } = wanted.find(({ prefix }) => key.startsWith(prefix)) ?? {};
      if (apiVersion === undefined || kind === undefined) return [];
      const object = JSON.parse(Buffer.from(value, 'base64').toString()) as KubernetesObject; // the store's digest was verified
      return kind === namespaces.kind && object.metadata.name !== namespace
        ? []
        : [{ ...object, apiVersion, kind }];
    });
}

/** Leaves out the other instances, and the Secrets that the restore will not create. */
function selectFor(
  of: BackupRestoreOf,
  isolated: boolean,
  all: readonly KubernetesObject[],
): readonly KubernetesObject[] {
  const own = selectKind(all, instances).filter(
    ({ kind, metadata }) => kind === of.kind && metadata.name === of.name,
  );
  const references = (isolated ? own : [])
    .flatMap(({ spec }) => listReferencesWithProfiles(spec, (name) => findObject(all, profiles, name)))
    .flatMap(
      ({ kind, name }) =>
        findObject<KubernetesObject>(all, kind === 'Secret' ? secrets : configMaps, name) ?? [],
    );
  const others = [profiles, ...kindsWithContent].filter(({ kind }) => kind !== instances.kind);
  return [
    ...own,
    ...new Set(references),
    ...others.flatMap((resource) => selectKind<KubernetesObject>(all, resource)),
  ];
}

/** The Secret in which a client uploads the contents. They may include Secrets, and every viewer can read a BackupRestore. */
export function nameContentsSecret({ metadata }: BackupRestore) {
  return { namespace: systemNamespace, name: `restore-${metadata.uid ?? ''}` };
}

export function packContents(contents: BackupContents): string {
  const packed = gzipSync(JSON.stringify(contents));
  if (packed.length <= maxPackedBytes) return packed.toString('base64');
  throw new Error(
    'the objects to restore exceed 1 MiB when compressed; create a BackupRestore with spec.schedule instead',
  );
}

export function unpackContents(packed: string): BackupContents {
  const text = gunzipSync(Buffer.from(packed, 'base64'), { maxOutputLength: maxUnpackedBytes }).toString();
  const contents = parseJson(text);
  if (isJsonObject(contents) && Array.isArray(contents['items']) && Array.isArray(contents['objects']))
    return contents as unknown as BackupContents; // the API validates each object when it is created
  throw new Error('the uploaded list of objects is damaged');
}
