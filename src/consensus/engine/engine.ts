import { spawn, type ChildProcess, type ChildProcessByStdio } from 'node:child_process';
import { mkdir } from 'node:fs/promises';
import type { Socket } from 'node:net';
import type { Readable, Writable } from 'node:stream';
import path from 'node:path';
import { createInterface } from 'node:readline';

import type { Clock } from '../../base/clock.ts';
import { alignTimer } from '../../base/align-timer.ts';
import type { Logger } from '../../base/logger.ts';
import { ConsensusError } from '../consensus-error.ts';
import type { Peer } from '../membership/membership.ts';
import type { DatabaseClient } from './database.ts';
import { passSocketToHelper, sendIdentity, sendMembers, type RaftIdentity } from './raft-listener.ts';
import { createDatabaseClient } from './wire/connection.ts';

export interface EngineOptions {
  /** The compiled `muster-dqlite`. */
  readonly helperPath: string;
  /** Where dqlite keeps its log; created when missing. */
  readonly directory: string;
  readonly id: string;
  /** The helper's private socket. */
  readonly socketPath: string;
  /** Absent for a node without peers. */
  readonly raft?: RaftIdentity;
  readonly failureDomain: number;
  /** A preallocated file that the helper frees when the disk is full, and a callback for when it does. */
  readonly reserve?: { readonly file: string; readonly onUse: () => void };
  readonly timing?: Partial<EngineTiming>;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** dqlite derives its election timeout from the latency: 15 to 30 times. */
export interface EngineTiming {
  readonly networkLatencyMs: number;
  /** Entries between snapshots, and entries kept after one for followers that lag. */
  readonly snapshotThreshold: number;
  readonly snapshotTrailing: number;
  /** How long to wait for a helper whose musterd was killed and which is still stopping. */
  readonly lockWaitMs: number;
}

/** A heartbeat every 68 ms, and an election 0.7 s to 1.4 s after the last. Heartbeats are most of an idle member's CPU time. */
export const defaultLatencyMs = 45;

const defaultTiming: EngineTiming = {
  networkLatencyMs: defaultLatencyMs,
  // Up to `snapshotThreshold` plus `snapshotTrailing` entries stay in memory, at 4 kB to 300 kB each. A member that
  // lags by more than the trailing entries gets the whole database. Always set both: setting only `snapshotTrailing`
  // would cause a snapshot for every entry.
  snapshotThreshold: 512,
  snapshotTrailing: 512,
  lockWaitMs: 11_000, // the helper's own stop timeout, plus a margin
};

const readyTimeoutMs = 30_000; // a large log is replayed before the node is ready
const stopTimeoutMs = 12_000; // longer than the helper's own timeout, so that it can report the cause
const firstRestartMs = 200;
const maxRestartMs = 10_000;
const pulseMs = 3_000;
const healthyMs = 30_000; // the restart backoff is reset after the helper has run this long

/** The helper process with the dqlite node, kept running until `close`. */
export interface Engine {
  readonly database: DatabaseClient;
  /** Pid of the running helper; for tests that kill it. */
  readonly pid: number | undefined;
  /** Calls back each time the helper exits unexpectedly. Returns a function that unsubscribes. */
  onExit(callback: () => void): () => void;
  /** Takes over a Raft connection from another member, of which `hello` has been read. */
  acceptRaft(socket: Socket, hello: Buffer): void;
  /** Replaces the peer directory, and closes the streams of removed peers. */
  updatePeers(peers: readonly Peer[]): void;
  /** Kills and restarts the helper, to recover from a stuck libdqlite. */
  restart(): void;
  close(): Promise<void>;
}

/** Resolves when the node accepts connections. Rejects with the helper's error message if it cannot start. */
export async function startEngine(options: EngineOptions): Promise<Engine> {
  await mkdir(options.directory, { recursive: true, mode: 0o700 });
  const supervisor = new EngineSupervisor(options);
  try {
    await supervisor.launch();
  } catch (error) {
    await supervisor.close();
    throw error;
  }
  return supervisor;
}

class EngineSupervisor implements Engine {
  readonly database: DatabaseClient;
  readonly #options: EngineOptions;
  readonly #exitCallbacks = new Set<() => void>();
  #raft: RaftIdentity | undefined;
  #child: ChildProcess | undefined;
  #cancelRestart: (() => void) | undefined;
  #restartMs = firstRestartMs;
  #readyAtMs: number | undefined;
  #closing = false;

  constructor(options: EngineOptions) {
    this.#options = options;
    this.#raft = options.raft;
    this.database = createDatabaseClient(options.socketPath);
  }

  get pid(): number | undefined {
    const child = this.#child;
    return child?.exitCode === null && child.signalCode === null ? child.pid : undefined;
  }

  onExit(callback: () => void): () => void {
    this.#exitCallbacks.add(callback);
    return () => this.#exitCallbacks.delete(callback);
  }

  /** Starts the helper and waits for its ready line. */
  async launch(): Promise<void> {
    const { logger, clock, helperPath } = this.#options;
    // The IPC channel passes other members' connections to the helper. Node has no other way to pass a socket.
    const child = spawn(helperPath, helperArguments(this.#options), {
      stdio: ['pipe', 'pipe', 'pipe', 'ipc'],
    }) as ChildProcessByStdio<Writable, Readable, Readable>; // stdio is 'pipe' for all three streams
    this.#child = child;
    child.stdin.on('error', () => undefined); // the helper has exited, which the close handler deals with
    if (this.#raft !== undefined) sendIdentity(child, this.#raft);
    this.#readyAtMs = undefined;
    let complaint: string | undefined;
    createInterface({ input: child.stderr }).on('line', (line) => {
      complaint = line.replace(/^muster-dqlite: /, '');
      logger.warn({ helper: line }, 'the database helper logged a warning');
    });
    await new Promise<void>((resolve, reject) => {
      const cancel = clock.after(readyTimeoutMs, () => {
        child.kill('SIGKILL');
        reject(new ConsensusError('Timeout', `starting the database took more than ${readyTimeoutMs} ms`));
      });
      createInterface({ input: child.stdout }).on('line', (line) => {
        if (line.includes('"full"')) this.#options.reserve?.onUse();
        if (!line.includes('"ready"')) return;
        cancel();
        this.#readyAtMs = clock.monotonicMs();
        resolve();
      });
      child.once('error', (error) => {
        cancel();
        reject(new ConsensusError('Closed', `starting ${helperPath}`, { cause: error }));
      });
      child.once('close', (code, signal) => {
        cancel();
        const why = complaint ?? `it exited with ${signal ?? `code ${String(code)}`}`;
        reject(new ConsensusError('Closed', `starting the database: ${why}`));
        this.#ended(child);
      });
    });
    this.#pulse(child);
    logger.debug({ pid: child.pid }, 'the database helper is ready');
  }

  acceptRaft(socket: Socket, hello: Buffer): void {
    if (this.#child === undefined) socket.destroy();
    else passSocketToHelper(this.#child, socket, hello);
  }

  updatePeers(peers: readonly Peer[]): void {
    if (this.#raft === undefined) return;
    this.#raft = { ...this.#raft, peers };
    if (this.#child !== undefined) sendMembers(this.#child, peers);
  }

  restart(): void {
    this.#child?.kill('SIGKILL');
  }

  async close(): Promise<void> {
    this.#closing = true;
    this.#cancelRestart?.();
    const child = this.#child;
    if (child === undefined || this.pid === undefined) return;
    const { clock, logger } = this.#options;
    await new Promise<void>((resolve) => {
      const cancel = clock.after(stopTimeoutMs, () => {
        logger.warn({ pid: child.pid }, 'the database helper did not stop in time and was killed');
        child.kill('SIGKILL');
      });
      child.once('close', () => {
        cancel();
        resolve();
      });
      child.stdin?.end();
    });
  }

  /**
   * Sends the heartbeats without which the helper exits. Otherwise its node would stay the leader while musterd hangs, and
   * block all writes.
   */
  #pulse(child: ChildProcess): void {
    if (child.stdin?.writable !== true) return;
    const { clock } = this.#options;
    child.stdin.write('pulse\n');
    clock.after(alignTimer(clock, pulseMs), () => this.#pulse(child));
  }

  #ended(child: ChildProcess): void {
    if (this.#child !== child || this.#closing) return;
    const { clock, logger } = this.#options;
    if (this.#readyAtMs !== undefined && clock.monotonicMs() - this.#readyAtMs > healthyMs) {
      this.#restartMs = firstRestartMs;
    }
    const fields = { code: child.exitCode, signal: child.signalCode, restartMs: this.#restartMs };
    logger.warn(fields, 'the database helper exited; restarting it');
    for (const callback of [...this.#exitCallbacks]) callback();
    this.#cancelRestart = clock.after(this.#restartMs, () => void this.#restart());
    this.#restartMs = Math.min(this.#restartMs * 2, maxRestartMs);
  }

  async #restart(): Promise<void> {
    try {
      await this.launch();
    } catch {
      // The helper's error has been logged, and its exit has scheduled the next attempt.
    }
  }
}

function helperArguments(options: EngineOptions): string[] {
  const timing = { ...defaultTiming, ...options.timing };
  const values: Record<string, number | string> = {
    dir: path.resolve(options.directory),
    id: options.id,
    address: `member:${options.id}`,
    listen: options.socketPath,
    'latency-ms': timing.networkLatencyMs,
    'failure-domain': options.failureDomain,
    'snapshot-threshold': timing.snapshotThreshold,
    'snapshot-trailing': timing.snapshotTrailing,
    'lock-wait-ms': timing.lockWaitMs,
  };
  const flags = options.raft === undefined ? [] : ['--await-members'];
  const reserve = options.reserve === undefined ? [] : ['--reserve', options.reserve.file];
  return [
    'run',
    ...flags,
    ...reserve,
    ...Object.entries(values).flatMap(([name, value]) => [`--${name}`, String(value)]),
  ];
}
