import { rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { CommandRunner } from './exec/command.ts';
import { describePlaces } from './host-places.ts';
import { diskProgram } from './storage/disk-program.ts';

/** Returns the path without links, whether it exists or not. Open it with `openWithoutLinks`, or the check can be overtaken. */
export type ResolvePath = (path: string, signal: AbortSignal) => Promise<string>;

/**
 * Keeps root from following a link that an instance may have made. `native/shared/host-path.c` has the rule, and the helpers that
 * mount, listen and connect apply it themselves. Each call is a process, because the path may be on a file server that hangs.
 */
export interface HostPaths {
  readonly resolve: ResolvePath;
  /** From now on, no link below this directory is followed, also after the grant is revoked. */
  recordGrant(path: string, signal: AbortSignal): Promise<void>;
  /** Refuses mounts through which an instance could replace a part of this path. Throws if one may have done so. */
  guardPool(
    pool: { readonly name: string; readonly path: string; readonly isNew: boolean },
    signal: AbortSignal,
  ): Promise<void>;
  releasePool(name: string): Promise<void>;
}

const timeoutMs = 10_000;

export function createHostPaths(commands: CommandRunner, ledger: string): HostPaths {
  const run = (verb: string, words: readonly string[], signal: AbortSignal): Promise<string> =>
    commands.run({ program: diskProgram, args: [verb, ledger, ...words], timeoutMs }, signal);
  return {
    resolve: (path, signal) => run('resolve', [path], signal),
    async recordGrant(path, signal) {
      await run('grant', [path], signal);
    },
    async guardPool({ name, path, isNew }, signal) {
      await run('guard', [name, path, isNew ? 'new' : 'old'], signal);
    },
    releasePool: (name) => rm(join(ledger, `pool-${name}`), { force: true }),
  };
}

/** Returns the member's ledger, given the directory of one of its containers or VMs. */
export function findLedger(instanceDirectory: string): string {
  return describePlaces(dirname(dirname(instanceDirectory))).grants;
}
