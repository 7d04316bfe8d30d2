import { controllersGroup, membersGroup } from '../../api/names.ts';
import { musterGroup } from '../../api/meta.ts';
import { requirePermission } from '../authz/authorizer.ts';
import { metadataOf, withMetadata } from '../registry/metadata-of.ts';
import type { JsonObject } from '../../base/json-object.ts';
import type { AdmissionResult, AdmissionRule } from './admission-rule.ts';

const finalizerPrefix = `${musterGroup}/`;

/**
 * Other components act on an object's status and finalizers: a member serves the image whose digest is in the status, and a
 * finalizer means that a host still has data. So writing a status or removing such a finalizer requires cluster-wide
 * permission. A tenant's "*" in the namespace is not enough.
 */
export const admitStatusAndFinalizers: AdmissionRule = (request, deps) => {
  const { kind, place, subresource, user, operation, object, stored } = request;
  if (kind.served.group !== musterGroup || place.namespace === undefined) return undefined;
  if (operation !== 'update' || object === undefined || stored === undefined) return undefined;
  if (user.groups.some((group) => group === controllersGroup || group === membersGroup)) return undefined;
  const isReport = subresource === 'status';
  const dropped = isReport ? [] : findDropped(stored, object);
  if (!isReport && dropped.length === 0) return undefined;
  // A manifest that replaces the object omits finalizers without meaning to remove them.
  if (!isReport && metadataOf(stored).deletionTimestamp === undefined) return putBack(object, dropped);
  const { group, plural } = kind.served;
  const report = { verb: 'update', group, resource: plural, subresource: 'status', name: place.name };
  requirePermission(deps.authorizer, user, report);
  return undefined;
};

function findDropped(stored: JsonObject, object: JsonObject): readonly string[] {
  const kept = new Set(metadataOf(object).finalizers);
  const before = metadataOf(stored).finalizers ?? [];
  return before.filter((name) => name.startsWith(finalizerPrefix) && !kept.has(name));
}

function putBack(object: JsonObject, dropped: readonly string[]): AdmissionResult {
  const metadata = metadataOf(object);
  return {
    object: withMetadata(object, { ...metadata, finalizers: [...(metadata.finalizers ?? []), ...dropped] }),
  };
}
