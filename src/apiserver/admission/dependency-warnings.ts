import { isDeepStrictEqual } from 'node:util';
import {
  networkACLs,
  storageVolumes,
  members,
  storagePools,
  trashItems,
} from '../../api/generated/resources.ts';
import { musterGroup } from '../../api/meta.ts';
import {
  findReferences,
  isDependency,
  listReferringKinds,
  type ReferenceTarget,
  type Referrer,
  resourceOfKind,
} from '../../api/references/find-references.ts';
import { asText, type JsonObject } from '../../base/json-object.ts';
import { quoteText } from '../../base/sanitize-line.ts';
import { isForceRemoved } from '../../api/healing/is-given-up.ts';
import type { StoreReader } from '../../consensus/store/store.ts';
import { metadataOf } from '../registry/metadata-of.ts';
import { prefixOf, storageKey } from '../registry/storage-key.ts';
import type { PendingWrite } from './admission-rule.ts';
import { nameReferrers, listReferrers } from './referrers.ts';
import { viewStore } from './store-view.ts';
import { isBlocking } from '../../api/references/list-held.ts';

/** Whether the writer may get an object. A Warning tells nothing of the others. */
export type ReadPermissionCheck = (target: ReferenceTarget) => boolean;

const maxWarnings = 5;
const consequences = new Map([
  [networkACLs.kind, 'a NIC that lists a missing ACL drops all traffic'],
  [storageVolumes.kind, 'an instance cannot start without it, so remove that device'],
]);

/** Returns the Warnings about objects that a write leaves without something that they depend on. */
export function warnOfDependencies(
  store: StoreReader,
  write: PendingWrite,
  mayGet: ReadPermissionCheck,
): readonly string[] {
  const { object, stored } = write;
  if (object['apiVersion'] !== 'v1' && !asText(object['apiVersion']).startsWith(`${musterGroup}/`)) return [];
  if (metadataOf(object).deletionTimestamp !== undefined)
    return metadataOf(stored ?? object).deletionTimestamp === undefined
      ? [...warnOfDeletion(store, write, mayGet), ...warnOfTrash(store, write)]
      : [];
  if (isDeepStrictEqual(object['spec'], stored?.['spec'])) return [];
  return warnOfMissing(store, write, mayGet);
}

/** Not a refusal, because a file may have an object before those that it refers to. Only new references count. */
function warnOfMissing(
  store: StoreReader,
  { object, stored }: PendingWrite,
  mayGet: ReadPermissionCheck,
): readonly string[] {
  const read = (target: ReferenceTarget) => viewStore(store).get(resourceOfKind(target.kind), target);
  const exists = (target: ReferenceTarget): boolean =>
    store.get(storageKey(prefixOf(resourceOfKind(target.kind)), target)) !== undefined;
  const stays = (target: ReferenceTarget): boolean =>
    exists(target) && read(target)?.metadata.deletionTimestamp === undefined;
  const describe = (of: JsonObject): readonly string[] =>
    findReferences(of as unknown as Referrer, isDependency) // validated before admission
      .filter(({ isOptional, targets }) => !isOptional && !targets.some(stays) && targets.every(mayGet))
      .map(({ field, targets }) => {
        const where = field.namespace === undefined ? '' : ` in namespace ${field.namespace}`;
        const what = `${field.kinds.join(' or ')} ${quoteText(targets[0]?.name ?? '', 253)}`;
        const state = targets.some(exists) ? 'is being deleted' : 'does not exist';
        return `${field.path.filter((word) => word !== '*').join('.')} names ${what}, which ${state}${where}`;
      });
  const added = new Set(describe(object)).difference(new Set(stored && describe(stored)));
  const subject = `${asText(object['kind'])} ${metadataOf(object).name}`;
  return [...added].slice(0, maxWarnings).map((text) => `${subject}: ${text}`);
}

/**
 * Not a refusal: `kubectl delete -f`, pruning and the undoing of a restore delete an object and its users in any order, and
 * would stop halfway.
 */
function warnOfDeletion(
  store: StoreReader,
  { object }: PendingWrite,
  mayGet: ReadPermissionCheck,
): readonly string[] {
  const target = { ...metadataOf(object), kind: asText(object['kind']) };
  const { kind, name, namespace } = target;
  const all = listReferrers(store, target);
  if (all.length === 0) return [];
  const visible = all.filter((one) => mayGet({ ...one.metadata, kind: one.kind }));
  const users = nameReferrers(visible, namespace) ?? 'objects that you may not read';
  const isHeld = listReferringKinds(kind, isBlocking).length > 0;
  const usual = isHeld ? 'new instances cannot use it' : 'remove or change that reference';
  return [`${kind} ${name} is used by ${users}; ${consequences.get(kind) ?? usual}`];
}

function warnOfTrash(store: StoreReader, { object }: PendingWrite): readonly string[] {
  const kind = asText(object['kind']);
  const { name } = metadataOf(object);
  if (kind !== storagePools.kind && kind !== members.kind) return [];
  const { length } = viewStore(store)
    .list(trashItems)
    .filter(({ spec }) => (kind === members.kind ? spec.member : spec.pool) === name);
  const isForced = kind === members.kind && isForceRemoved(metadataOf(object));
  const fate = isForced ? 'which cannot be restored afterwards' : 'and stays until that is empty';
  return length === 0
    ? []
    : [`${kind} ${name} has ${length} disk${length === 1 ? '' : 's'} in the trash, ${fate}`];
}
