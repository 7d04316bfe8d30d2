import type { Instance } from '../../api/generated/instance.ts';
import { instances } from '../../api/generated/resources.ts';
import { buildRunPatch } from '../../api/instance/run-patch.ts';
import type { ClusterConnection } from '../cluster-connection.ts';
import type { WaitFlags } from '../program/flags.ts';
import {
  findUnresolved,
  evaluateFrozen,
  evaluateRunning,
  evaluateStopBegun,
} from '../../api/instance/instance-progress.ts';
import { UsageError } from '../usage-error.ts';
import { waitForInstance } from './wait-for-instance.ts';

type Connection = Pick<ClusterConnection, 'clusterApi' | 'signal'>;

export interface StateFlags extends WaitFlags {
  readonly force?: boolean;
  readonly stateful?: boolean;
}

/** Starts or stops an instance, and waits until it is so. */
export async function setRunning(
  connection: Connection,
  instance: Instance,
  running: boolean,
  flags: StateFlags = {},
): Promise<void> {
  await writeRunning(connection, instance, running, flags);
  if (flags.wait !== false) await waitUntilRunning(connection, instance, running);
}

/** Has an instance pause where it is, and waits until it does. */
export async function freeze(connection: Connection, instance: Instance, { wait }: WaitFlags): Promise<void> {
  const { clusterApi, signal } = connection;
  const { name, namespace = '' } = instance.metadata;
  await clusterApi.mergePatch(instances, { namespace, name }, { spec: { frozen: true } }, {}, signal);
  if (wait !== false)
    await waitForInstance(connection, instance, { evaluate: evaluateFrozen, done: 'is frozen' });
}

/**
 * The spec has it stopped only until its member has begun with that: the member carries it to the end, sees that the
 * instance is wanted, and starts it, whatever has become of this program.
 */
export async function restart(
  connection: Connection,
  instance: Instance,
  interrupted: AbortSignal,
  flags: StateFlags,
): Promise<void> {
  interrupted.throwIfAborted();
  if (flags.force !== true) requireResolved(instance);
  const { clusterApi, signal } = connection;
  const interruptible = { clusterApi, signal: AbortSignal.any([signal, interrupted]) };
  try {
    await writeRunning(connection, instance, false, flags);
    await waitForInstance(interruptible, instance, { evaluate: evaluateStopBegun, done: 'can be restarted' });
  } finally {
    await wantAgain(connection, instance);
  }
  if (flags.wait !== false) await waitUntilRunning(interruptible, instance, true);
}

function requireResolved(instance: Instance): void {
  const problem = findUnresolved(instance);
  if (problem === undefined) return;
  throw new UsageError(
    `${instance.metadata.name} was not restarted, because it might not start again: ${problem}; pass --force to kill it and try anyway`,
  );
}

async function wantAgain(connection: Connection, instance: Instance): Promise<void> {
  try {
    await writeRunning(connection, instance, true);
  } catch (cause) {
    const { name } = instance.metadata;
    throw new Error(`${name} may stay stopped; "muster start ${name}" starts it`, { cause });
  }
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
    evaluate: (current) => evaluateRunning(current, running),
    done: running ? 'runs' : 'is stopped',
  });
  if (left === undefined)
    throw new Error(`${instance.metadata.name} was deleted while this command waited for it`);
}
