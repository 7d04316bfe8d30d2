import type { Socket } from 'node:net';
import { join } from 'node:path';
import { Readable, type Writable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { humanizeBytes } from '../../../../api/formats/quantity.ts';
import { isJsonObject } from '../../../../base/json-object.ts';
import { HostError } from '../../../exec/host-error.ts';
import { readText } from '../../../exec/read-text.ts';
import type { MachineTools } from '../machine-tools.ts';

export const pollIntervalMs = 20;
// The migration bandwidth is effectively unlimited. QEMU's default is 128 MiB/s.
const bytesPerSecond = 100 * 1024 ** 3;
// QEMU's downtime limit. The handover adds to the pause.
const pauseMs = 100;
// The polling interval at the end of a migration. It is short, because the guest is paused meanwhile.
const lastLookMs = 3;

/**
 * Returns a stream to which QEMU writes its memory and device state. A running guest is throttled until the copy converges,
 * and is then paused.
 */
export async function beginSending(
  { monitor }: MachineTools,
  isLive: boolean,
  signal: AbortSignal,
): Promise<Socket> {
  const capabilities = ['auto-converge', 'pause-before-switchover'].map((capability) => ({
    capability,
    state: isLive,
  }));
  await monitor.ask('migrate-set-capabilities', { capabilities }, signal);
  await monitor.ask(
    'migrate-set-parameters',
    { 'max-bandwidth': bytesPerSecond, 'downtime-limit': pauseMs },
    signal,
  );
  const stream = await monitor.openStream('memory', signal);
  await monitor.ask('migrate', { uri: 'fd:memory' }, signal);
  return stream;
}

export async function beginReceiving({ monitor }: MachineTools, signal: AbortSignal): Promise<Socket> {
  const stream = await monitor.openStream('memory', signal);
  await monitor.ask('migrate-incoming', { uri: 'fd:memory' }, signal);
  return stream.resume();
}

export async function awaitMigration(tools: MachineTools, signal: AbortSignal): Promise<void> {
  while ((await readMigration(tools, signal)).status !== 'completed')
    await tools.clock.sleep(lastLookMs, signal);
}

/** Throws if the migration has failed. */
export async function readMigration(
  { home, monitor }: MachineTools,
  signal: AbortSignal,
): Promise<{ readonly status: unknown; readonly progress: string }> {
  const {
    status,
    ram,
    'cpu-throttle-percentage': slowed,
    'error-desc': told,
  } = await monitor.read('query-migrate', signal);
  if (status === 'failed' || status === 'cancelled') {
    const logged = status === 'failed' ? await readLastError(home) : undefined;
    const why = typeof told === 'string' ? told : (logged ?? status);
    throw new HostError('CommandFailed', `copying the memory: ${why.slice(0, 500)}`);
  }
  if (!isJsonObject(ram)) return { status, progress: 'starting the memory copy' };
  const left = `${humanizeBytes(Number(ram['remaining']))} of memory left in round ${Number(ram['dirty-sync-count'])}`;
  return {
    status,
    progress: slowed === undefined ? left : `${left}, guest throttled by ${Number(slowed)}%`,
  };
}

/** When a device cannot save its state, QEMU 7.2 names the cause only in its log. */
async function readLastError(home: string): Promise<string | undefined> {
  const lines = (await readText(join(home, 'qemu.log'))).split('\n').slice(-5);
  return lines.find((line) => line.includes('qemu-system'));
}

/** Errors are ignored: QEMU closes the socket once it has everything, and reports incomplete data itself. */
export async function streamMemory(memory: AsyncIterable<Buffer>, qemu: Writable): Promise<void> {
  // Wrapped in a stream, because pipeline waits forever for a generator that ends after the socket has closed.
  await pipeline(Readable.from(memory), qemu).catch(() => undefined);
}
