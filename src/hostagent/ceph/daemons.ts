import { rename, rm, stat, truncate } from 'node:fs/promises';
import type { MemberStatusCephDaemon } from '../../api/generated/member.ts';
import { sanitizeLine } from '../../base/sanitize-line.ts';
import { replaceFile } from '../../base/replace-file.ts';
import { findProgram } from '../exec/find-program.ts';
import { listDirectory } from '../exec/list-directory.ts';
import { sendSignal } from '../exec/process-identity.ts';
import { readText } from '../exec/read-text.ts';
import { findService, stopService, type Service } from '../exec/service.ts';
import { pathInCephDirectory, type CephTools } from './ceph-tools.ts';
import { configFileOf } from '../storage/ceph/format-config.ts';

export interface Daemon {
  readonly kind: 'mds' | 'mgr' | 'mon' | 'osd';
  readonly id: string;
  /** The daemon's data directory. */
  readonly data: string;
  readonly environment?: readonly string[];
  readonly args?: readonly string[];
  /** Runs before each start. */
  readonly prepare?: () => Promise<void>;
}

export interface DaemonRevision {
  /** The daemon is outdated if this revision or its program has changed since it started. */
  readonly revision: string;
  readonly mayRestart: (name: string) => Promise<boolean>;
}

/** After this time, Ceph has noticed the restart, and a daemon that cannot start has exited. */
const startMs = 20_000;
/** A daemon that exits sooner than this after its start counts as failed. */
const shortLifeMs = 120_000;
const logBytes = 20 * 2 ** 20;

/** Ceph's daemons on this host. They outlive musterd, and are found again by their pid files. */
export class Daemons {
  readonly #tools: CephTools;
  readonly #startedMs = new Map<string, number>();
  readonly #failures = new Map<string, string>();

  constructor(tools: CephTools) {
    this.#tools = tools;
  }

  async keep(daemon: Daemon, update: DaemonRevision, signal: AbortSignal): Promise<MemberStatusCephDaemon> {
    const name = `${daemon.kind}.${daemon.id}`;
    const program = await findProgram(`ceph-${daemon.kind}`);
    const wanted = JSON.stringify([program, update.revision]);
    const ageMs = this.#tools.clock.monotonicMs() - (this.#startedMs.get(name) ?? -Infinity);
    const running = await findService(this.#serviceOf(name));
    if (running === undefined && ageMs < shortLifeMs)
      this.#failures.set(name, await this.#readLastWords(name));
    if (ageMs < startMs) return this.#describeStarting(name);
    if (running !== undefined) {
      this.#failures.delete(name);
      await this.#rotateLog(name, running.pid);
      if ((await readText(this.#fileOf(name, 'started'))) === wanted) return { name, state: 'Running' };
      if (!(await update.mayRestart(name))) return { name, state: 'Outdated' };
      await stopService(this.#serviceOf(name), this.#tools.clock, signal);
    }
    await daemon.prepare?.();
    await replaceFile(this.#fileOf(name, 'started'), wanted);
    await this.#start(daemon, name, program?.path ?? `ceph-${daemon.kind}`, signal);
    return this.#describeStarting(name);
  }

  /** Returns the names of the daemons that were started and have not been stopped since. */
  async list(): Promise<readonly string[]> {
    const files = await listDirectory(pathInCephDirectory(this.#tools, 'run'));
    return files.filter((file) => file.endsWith('.pid')).map((file) => file.slice(0, -'.pid'.length));
  }

  async stop(name: string, signal: AbortSignal): Promise<void> {
    await stopService(this.#serviceOf(name), this.#tools.clock, signal);
    await rm(this.#fileOf(name, 'pid'), { force: true });
    this.#startedMs.delete(name);
    this.#failures.delete(name);
  }

  #describeStarting(name: string): MemberStatusCephDaemon {
    const message = this.#failures.get(name);
    return message === undefined ? { name, state: 'Starting' } : { name, state: 'Failed', message };
  }

  /** Uses start-stop-daemon, because a Ceph daemon detaches by itself only after the monitors have responded. */
  async #start(
    { kind, id, data, args = [], environment = [] }: Daemon,
    name: string,
    path: string,
    signal: AbortSignal,
  ): Promise<void> {
    const { commands, clock, directory } = this.#tools;
    const { pidFile, mark } = this.#serviceOf(name);
    const output = this.#fileOf(name, 'out');
    await Promise.all([pidFile, output].map((file) => rm(file, { force: true })));
    const manner = ['--start', '--background', '--make-pidfile', '--pidfile', pidFile, '--output', output];
    const own = ['--foreground', '--conf', configFileOf(directory), '--id', id, `--${kind}-data`, data, mark];
    this.#startedMs.set(name, clock.monotonicMs());
    await commands.run(
      {
        program: 'env',
        args: [...environment, 'start-stop-daemon', ...manner, '--startas', path, '--', ...own, ...args],
      },
      signal,
    );
  }

  async #rotateLog(name: string, pid: number): Promise<void> {
    const log = this.#fileOf(name, 'log');
    const output = this.#fileOf(name, 'out');
    if ((await sizeOf(output)) > logBytes) await truncate(output);
    if ((await sizeOf(log)) <= logBytes) return;
    await rename(log, `${log}.1`);
    sendSignal(pid, 'SIGHUP');
  }

  async #readLastWords(name: string): Promise<string> {
    const output = this.#fileOf(name, 'out');
    const lines = (await sizeOf(output)) > logBytes ? [] : (await readText(output)).trim().split('\n');
    const said =
      lines.find((line) => /FAILED ceph_assert|ceph_abort_msg|Caught signal/.test(line)) ?? lines.at(-1);
    // The timestamp and thread ID are removed, so that the message stays the same across retries.
    const words = sanitizeLine((said ?? '').replace(/^\S+T\S+ [0-9a-f]+ +-?\d+ /, '')).slice(0, 200);
    return `it exited${words === '' ? '' : ` with "${words}"`}; its log is ${this.#fileOf(name, 'log')}`;
  }

  /** An OSD that is killed while it stops may have to rebuild its allocation map from all objects. */
  #serviceOf(name: string): Service {
    const mark = `--admin-socket=${this.#fileOf(name, 'asok')}`;
    return { program: name, pidFile: this.#fileOf(name, 'pid'), mark, stopMs: 60_000 };
  }

  #fileOf(name: string, ending: string): string {
    return pathInCephDirectory(this.#tools, 'run', `${name}.${ending}`);
  }
}

async function sizeOf(file: string): Promise<number> {
  return (await stat(file).catch(() => undefined))?.size ?? 0;
}
