import { metadataOf } from '../../apiserver/registry/metadata-of.ts';
import { namespacePrefix } from '../../apiserver/registry/storage-key.ts';
import { decodeStoredJson } from '../../apiserver/schema/decode-json.ts';
import type { NamespaceUids } from '../../backup/points/plan-points.ts';
import { asObject } from '../../base/json-object.ts';
import { readBackup } from '../../consensus/backup/read-backup.ts';

/** Returns the namespaces in a backup of the store. */
export function readNamespaces(archive: Buffer): NamespaceUids {
  const found = readBackup(archive)
    .entries.filter(({ key }) => key.startsWith(namespacePrefix))
    .map(({ value }) => metadataOf(asObject(decodeStoredJson(value))));
  return new Map(found.map(({ name, uid = '' }) => [name, uid]));
}
