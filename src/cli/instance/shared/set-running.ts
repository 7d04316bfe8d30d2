import type { Instance } from '../../../api/generated/instance.ts';
import { instances } from '../../../api/generated/resources.ts';
import { buildRunPatch } from '../../../api/instance/run-patch.ts';
import type { ClusterConnection } from '../../shared/cluster-connection.ts';
import type { WaitFlags } from '../../program/flags.ts';
import {
  findSpecRejection,
  evaluateFreezeProgress,
  evaluateStartStopProgress,
  evaluateStopBegun,
} from '../../../api/instance/instance-progress.ts';
import { UsageError } from '../../../base/usage-error.ts';
import { retryDuringElection } from '../../../runtime/retry-during-election.ts';
import { waitForInstance } from './wait-for-instance.ts';
import { createOperation, followOperation } from '../../shared/run-operation.ts';

type Connection = Pick<ClusterConnection, 'clusterApi' | 'signal'>;

export interface StateFlags extends WaitFlags {
  readonly force?: boolean;
  readonly stateful?: boolean;
}

/** Starts or stops an instance, and waits until it has reached that state. */
export async function setRunning(
  connection: Connection,
  instance: Instance,
  running: boolean,
  flags: StateFlags = {},
): Promise<void> {
  await writeRunning(connection, instance, running, flags);
  if (flags.wait !== false) await waitUntilRunning(connection, instance, running);
}

/** Freezes an instance, and waits until it is frozen. */
export async function freeze(connection: Connection, instance: Instance, { wait }: WaitFlags): Promise<void> {
  const { clusterApi, signal } = connection;
  const { name, namespace = '' } = instance.metadata;
  await clusterApi.mergePatch(instances, { namespace, name }, { spec: { frozen: true } }, {}, signal);
  if (wait !== false)
    await waitForInstance(connection, instance, { evaluate: evaluateFreezeProgress, done: 'is frozen' });
}

export async function restart(connection: Connection, instance: Instance, flags: StateFlags): Promise<void> {
  if (flags.force !== true) requireResolved(instance);
  const created = await createOperation(connection, instance, { action: 'Restart', force: flags.force });
  if (created === undefined) return stopAndStart(connection, instance, flags);
  await followOperation(connection, created, flags);
  if (flags.wait === false) return;
  // Read the instance too, because the Operation records only lasting problems, and not that the application is still
  // starting.
  const restarted = await retryDuringElection(() =>
    connection.clusterApi.get(instances, instance.metadata, connection.signal),
  );
  const progress = restarted && evaluateStartStopProgress(restarted, true);
  if (progress?.kind === 'done' && progress.lacks !== undefined)
    console.error(`${instance.metadata.name} runs, but: ${progress.lacks}`);
}

/**
 * Restarts an instance when no Operation can be created. A member finishes a shutdown that it has begun, even if a start is
 * requested meanwhile, and then starts the instance.
 */
async function stopAndStart(connection: Connection, instance: Instance, flags: StateFlags): Promise<void> {
  if (instance.spec.ephemeral === true)
    throw new UsageError(
      `${instance.metadata.name} is ephemeral, so a stop would delete it; restarting it requires permission to create Operations`,
    );
  // An interruption ends only the waiting, so that the instance does not stay stopped.
  const lasting = { ...connection, signal: new AbortController().signal };
  try {
    await writeRunning(lasting, instance, false, flags);
    await waitForInstance(connection, instance, { evaluate: evaluateStopBegun, done: 'can be restarted' });
  } finally {
    await writeRunning(lasting, instance, true);
  }
  if (flags.wait !== false) await waitUntilRunning(connection, instance, true);
}

function requireResolved(instance: Instance): void {
  const problem = findSpecRejection(instance);
  if (problem === undefined) return;
  throw new UsageError(
    `${instance.metadata.name} was not restarted, because it might not start again: ${problem}; pass --force to kill it and try anyway`,
  );
}

async function writeRunning(
  { clusterApi, signal }: Connection,
  instance: Instance,
  running: boolean,
  flags: StateFlags = {},
): Promise<void> {
  await clusterApi.mergePatch(
    instances,
    instance.metadata,
    buildRunPatch(instance, running, flags),
    {},
    signal,
  );
}

async function waitUntilRunning(connection: Connection, instance: Instance, running: boolean): Promise<void> {
  const left = await waitForInstance(connection, instance, {
    evaluate: (current) => evaluateStartStopProgress(current, running),
    done: running ? 'runs' : 'is stopped',
  });
  if (left === undefined && (running || instance.spec.ephemeral !== true))
    throw new Error(`${instance.metadata.name} was deleted while this command waited for it`);
}
