import { findCondition } from '../../api/conditions.ts';
import type { Instance } from '../../api/generated/instance.ts';
import { instances, storagePools } from '../../api/generated/resources.ts';
import { classifyProgress, type Progress } from '../../api/instance/instance-progress.ts';
import { isCreatedOnMember } from '../../api/is-created-on-member.ts';
import { isSharedDriver } from '../../api/storage/is-shared-driver.ts';
import { mergeDiff } from '../../runtime/commit.ts';
import type { ClusterConnection } from '../shared/cluster-connection.ts';
import { noteOnInterrupt } from '../shared/interrupt-note.ts';
import { buildMemberAndPoolChanges } from './shared/build-member-and-pool-changes.ts';
import { listIfAllowed } from './shared/require-existing.ts';
import { waitForInstance } from './shared/wait-for-instance.ts';
import type { WaitFlags } from '../program/flags.ts';
import { UsageError } from '../../base/usage-error.ts';

/** Moves the root disk to another pool on the same member. The member does the work after one write. */
export async function moveToPool(
  connection: ClusterConnection,
  instance: Instance,
  pool: string,
  { wait }: WaitFlags,
): Promise<void> {
  const { clusterApi, signal } = connection;
  const { name } = instance.metadata;
  const { devices } = await buildMemberAndPoolChanges(connection, instance, { storage: pool });
  await requireLocalPools(connection, instance, pool);
  const patch = (spec: unknown) => clusterApi.mergePatch(instances, instance.metadata, { spec }, {}, signal);
  const changed = await patch({ devices, moveToPool: pool });
  if (wait === false) return;
  using _ = noteOnInterrupt(
    `the move of ${name} continues in the cluster; to undo it, move it back with --storage`,
  );
  const moved = await waitForInstance(connection, changed, { evaluate: evaluateMove, done: 'has moved' });
  if (moved === undefined) throw new Error(`${name} was deleted while this command waited for it`);
  const failure = findFailure(moved);
  if (failure !== undefined) {
    // Revert the spec, or the instance would stay stopped while its member retries the move.
    await patch(mergeDiff(changed.spec, instance.spec) ?? {});
    throw new Error(
      `moving ${name} to pool ${pool} failed: ${failure}; its spec was reset to the former pool`,
    );
  }
  await patch({ moveToPool: null });
  console.error(`${name} is in pool ${pool}`);
}

async function requireLocalPools(
  connection: ClusterConnection,
  { metadata, status }: Instance,
  name: string,
): Promise<void> {
  const pool = (await listIfAllowed(connection, storagePools, ''))?.find((one) => one.metadata.name === name);
  if (status?.sharedPool !== undefined || (pool !== undefined && isSharedDriver(pool.spec.driver)))
    throw new UsageError(
      `${metadata.name} can enter or leave a shared pool only by moving to another member; add --target with another member than ${status?.member ?? 'its own'}`,
    );
  if (pool !== undefined && status?.member !== undefined && !isCreatedOnMember(pool, status.member))
    throw new UsageError(`member ${status.member} does not have pool ${name}; add --target MEMBER`);
}

function evaluateMove(instance: Instance): Progress {
  return findFailure(instance) === undefined ? classifyProgress(instance) : { kind: 'done' };
}

function findFailure({ metadata, status }: Instance): string | undefined {
  const ready = findCondition(status, 'Ready');
  const hasFailed = ready?.reason === 'Failed' && ready.observedGeneration === metadata.generation;
  return hasFailed ? ready.message : undefined;
}
