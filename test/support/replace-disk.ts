import assert from 'node:assert/strict';
import type { Instance } from '../../src/api/generated/instance.ts';
import type { Operation } from '../../src/api/generated/operation.ts';
import { operations } from '../../src/api/generated/resources.ts';
import type { StorageVolume } from '../../src/api/generated/storage-volume.ts';
import { buildOperation, type OperationRequest } from '../../src/api/operation.ts';
import type { ClusterApi } from '../../src/runtime/cluster-api.ts';
import { neverAborted } from './build-objects.ts';

/** Creates the Operation that restores or rebuilds the present disk, and does not wait for it. */
export function replaceDisk(
  api: ClusterApi,
  target: Instance | StorageVolume | undefined,
  request: OperationRequest,
): Promise<Operation> {
  assert(target !== undefined);
  return api.create(operations, buildOperation(target, request) as Operation, neverAborted);
}
