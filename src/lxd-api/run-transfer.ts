import { randomBytes } from 'node:crypto';
import { findCondition, isTrue } from '../api/conditions.ts';
import type { Instance } from '../api/generated/instance.ts';
import { transfers } from '../api/generated/resources.ts';
import type { StorageVolume } from '../api/generated/storage-volume.ts';
import type { Transfer, TransferSpec } from '../api/generated/transfer.ts';
import { buildTargetReference } from '../api/operation.ts';
import { snapshotSources } from '../api/storage/snapshot-source.ts';
import { waitFor, waitUntil } from '../runtime/wait-for.ts';
import type { Call } from './call.ts';
import { diskTimeoutMs } from './instances/follow.ts';
import { LxdError } from './reply.ts';
import { createObject } from './resources/writes.ts';
import type { CopyJob } from './instances/grant-copy.ts';

/** Copies or moves an instance or volume with its snapshots, also to another project. */
export async function runTransfer(...order: Parameters<typeof startTransfer>): Promise<void> {
  await (await startTransfer(...order)).follow();
}

export async function startTransfer(
  call: Call,
  source: Instance | StorageVolume,
  wanted: Omit<TransferSpec, 'of'>,
  annotations?: Record<string, string>,
): Promise<CopyJob> {
  const name = `${source.metadata.name.slice(0, 50)}-${randomBytes(3).toString('hex')}`;
  const spec = { ...wanted, of: buildTargetReference(source) };
  const metadata = { name, namespace: source.metadata.namespace ?? '', ...(annotations && { annotations }) };
  const created = await createObject(call, transfers, metadata, { spec });
  return {
    isCreatorOf: ({ spec: { from } }) => from?.kind === transfers.kind && from.name === name,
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
    await waitUntil(call, transfers, created, check, { stallMs: diskTimeoutMs });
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
