import type { Operation } from '../api/generated/operation.ts';
import { operations } from '../api/generated/resources.ts';
import { buildTargetReference } from '../api/operation.ts';
import { findPendingDiskRequests, readDiskID } from '../api/storage/disk-requests.ts';
import { sha256Hex } from '../base/sha256-hex.ts';
import { hasDisk, type Target } from './step.ts';

/** Turns a pending `spec.rebuild` or `spec.restore` into an Operation. Its name is the same each time. */
export function listSpecOperations(target: Target): readonly Operation[] {
  // The restores of a held object belong to its Transfer, which reports on them itself.
  if (!hasDisk(target) || target.spec.hold !== undefined || target.metadata.deletionTimestamp !== undefined)
    return [];
  const { rebuild, restore } = findPendingDiskRequests(target);
  const { name, namespace = '', uid } = target.metadata;
  const requests = [
    ...(rebuild === undefined ? [] : [{ action: 'Rebuild', request: rebuild } as const]),
    ...(restore === undefined
      ? []
      : [{ action: 'Restore', request: restore.request ?? '', snapshot: restore.snapshot } as const]),
  ];
  return requests.map((request) => ({
    apiVersion: operations.apiVersion,
    kind: operations.kind,
    metadata: {
      namespace,
      name: `${name.slice(0, 200)}-${request.action.toLowerCase()}-${sha256Hex(JSON.stringify([uid, request])).slice(0, 8)}`,
    },
    spec: { ...request, of: buildTargetReference(target), diskID: readDiskID(target) },
  }));
}
