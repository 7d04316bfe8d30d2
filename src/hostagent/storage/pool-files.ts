import { join } from 'node:path';
import type { CommandRunner } from '../exec/command.ts';
import { isHostError } from '../exec/host-error.ts';
import { loadModule, type KernelModule, type ModuleState } from '../exec/load-module.ts';
import { diskProgram } from '../exec/disk-program.ts';
import type { PoolRef } from './driver.ts';

/** Muster's files at a pool's location. */
export interface PoolDirectoryContents {
  /** The uid of the pool that was created there. */
  readonly mark?: string;
  /** The directories of volumes, unfinished copies and pending removals. */
  readonly entries: readonly string[];
}

/** Accesses pools' files through child processes. */
export interface PoolFiles {
  look(pool: PoolRef, signal: AbortSignal): Promise<PoolDirectoryContents>;
  /** Returns the program's output. */
  run(program: string, args: readonly string[], signal: AbortSignal, timeoutMs?: number): Promise<string>;
  /** Returns the names in a directory, or none if it does not exist. */
  list(directory: string, signal: AbortSignal): Promise<readonly string[]>;
  /** Swaps two paths atomically. */
  exchange(path: string, other: string, signal: AbortSignal): Promise<void>;
  loadModule(name: KernelModule, signal: AbortSignal): Promise<ModuleState>;
}

export const poolMarkerFile = '.muster-pool';
export const volumesDirectory = 'instances';

export function volumesOf({ source }: PoolRef): string {
  return join(source, volumesDirectory);
}

const answerMs = 10_000;

/** `ledger` is the file kept by `host-paths.ts`. With it, `look` rejects a symlink that an instance may have created. */
export function createPoolFiles(commands: CommandRunner, ledger?: string): PoolFiles {
  const run: PoolFiles['run'] = (program, args, signal, timeoutMs = answerMs) =>
    commands.run({ program, args, timeoutMs }, signal);
  return {
    run,
    loadModule: (name, signal) => loadModule(commands, name, signal),

    async look(pool, signal) {
      const answer = await run(
        diskProgram,
        ['look', join(pool.source, poolMarkerFile), volumesOf(pool)].concat(ledger ?? []),
        signal,
      );
      const [mark = '', ...entries] = linesOf(answer);
      return mark === '' ? { entries: [] } : { mark, entries };
    },

    async list(directory, signal) {
      return linesOf(await run('ls', ['-AU', '--', directory], signal).catch(unlessAbsentFor('ls')));
    },

    async exchange(path, other, signal) {
      await run(diskProgram, ['exchange', path, other], signal);
    },
  };
}

/** Treats a missing file as empty output. Commands run in the C locale, so the error message is predictable. */
function unlessAbsentFor(program: string): (error: unknown) => string {
  const absence = new RegExp(`^${program}: .*: (?:No such file or directory|Not a directory)$`, 'm');
  return (error) => {
    if (isHostError(error, 'CommandFailed') && absence.test(error.failed?.stderrTail ?? '')) return '';
    throw error;
  };
}

function linesOf(text: string): readonly string[] {
  return text.split('\n').filter((line) => line !== '');
}
