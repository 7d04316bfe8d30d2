import { rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { CommandRunner } from '../exec/command.ts';
import { buildHostAgentPaths } from './host-agent-paths.ts';
import { diskProgram } from '../exec/disk-program.ts';

/**
 * Returns the path with all symlinks resolved, whether it exists or not. Open it with `openWithoutLinks`, because a
 * symlink may be inserted after this check.
 */
export type ResolvePath = (path: string, signal: AbortSignal) => Promise<string>;

/**
 * Keeps root from following a link that an instance may have created. `native/shared/host-path.c` has the rule, and the
 * helpers that mount, listen and connect apply it themselves. Each call is a process, because the path may be on a file
 * server that hangs.
 */
export interface HostPathSymlinkGuard {
  readonly resolve: ResolvePath;
  /** Records a granted directory. From now on, no symlink below it is followed, even after the grant is revoked. */
  recordGrant(path: string, signal: AbortSignal): Promise<void>;
  /** Refuses mounts through which an instance could replace a part of the pool's path. Throws if one may have done so. */
  guardPool(
    pool: { readonly name: string; readonly path: string; readonly isNew: boolean },
    signal: AbortSignal,
  ): Promise<void>;
  releasePool(name: string): Promise<void>;
}

const timeoutMs = 10_000;

export function createHostPathSymlinkGuard(commands: CommandRunner, ledger: string): HostPathSymlinkGuard {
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
export function findHostPathLedger(instanceDirectory: string): string {
  return buildHostAgentPaths(dirname(dirname(instanceDirectory))).grants;
}
