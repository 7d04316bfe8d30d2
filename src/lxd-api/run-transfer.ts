import { randomBytes } from 'node:crypto';
import { findCondition, isTrue } from '../api/conditions.ts';
import type { Instance } from '../api/generated/instance.ts';
import { transfers } from '../api/generated/resources.ts';
import type { StorageVolume } from '../api/generated/storage-volume.ts';
import type { Transfer, TransferSpec } from '../api/generated/transfer.ts';
import { referToTarget } from '../api/operation.ts';
import { snapshotSources } from '../api/storage/snapshot-source.ts';
import { waitFor, waitUntil } from '../runtime/wait-for.ts';
import type { Call } from './call.ts';
import { diskPatienceMs } from './instances/follow.ts';
import { LxdError } from './reply.ts';
import type { CopyJob } from './instances/grant-copy.ts';

/** Copies or moves an instance or volume with its snapshots, also to another project. */
export async function runTransfer(
  call: Call,
  source: Instance | StorageVolume,
  wanted: Omit<TransferSpec, 'of'>,
): Promise<void> {
  await (await startTransfer(call, source, wanted)).follow();
}

export async function startTransfer(
  call: Call,
  source: Instance | StorageVolume,
  wanted: Omit<TransferSpec, 'of'>,
  annotations?: Record<string, string>,
): Promise<CopyJob> {
  const { clusterApi, signal } = call;
  const { apiVersion, kind } = transfers;
  const { name, namespace = '' } = source.metadata;
  const metadata = {
    namespace,
    name: `${name.slice(0, 50)}-${randomBytes(3).toString('hex')}`,
    ...(annotations && { annotations }),
  };
  const spec = { ...wanted, of: referToTarget(source) };
  const created = await clusterApi.create(transfers, { apiVersion, kind, metadata, spec }, signal);
  return {
    isCreatorOf: ({ spec: { from } }) => from?.kind === kind && from.name === metadata.name,
    follow: () => followTransfer(call, source, created),
  };
}

async function followTransfer(
  call: Call,
  source: Instance | StorageVolume,
  created: Transfer,
): Promise<void> {
  const { metadata, spec } = created;
  const check = ({ status }: Transfer): string | true => {
    const { message = '' } = findCondition(status, 'Ready') ?? {};
    if (status?.phase === 'Failed' || isTrue(status, 'Stalled')) throw new LxdError(400, message);
    return status?.phase === 'Completed' || message;
  };
  try {
    await waitUntil(call, transfers, created, check, diskPatienceMs);
    if (spec.mode === 'Move')
      await waitFor<Instance | StorageVolume>(
        call,
        snapshotSources[spec.of.kind],
        source,
        () => 'deleting the original',
      );
  } finally {
    // Deleting the Transfer cancels it if it has stalled. When this member is stopping, it is left running.
    if (!call.lasting.aborted) await call.clusterApi.delete(transfers, metadata, {}, call.lasting);
  }
}
