import { join } from 'node:path';
import { findReleaseRoot } from '../../../base/release-root.ts';
import { isHostError } from '../../exec/host-error.ts';
import type { PoolRef } from '../driver.ts';
import type { PoolFiles } from '../pool-files.ts';
import { encodeName } from './entry-names.ts';

/** See `native/muster-nfs/muster-nfs.c`. */
export const nfsProgram = join(findReleaseRoot(import.meta.url), 'build', 'muster-nfs');
const exitCodes = { locked: 3, changed: 4, exists: 5 } as const;

/** The timeout of a listing, which shows whether the server responds. */
export const probeTimeoutMs = 15_000;
/** The timeout of a command. A server that has restarted grants no locks during its grace period, which is usually 90 s. */
export const commandTimeoutMs = 120_000;
export const wholeDiskTimeoutMs = 12 * 60 * 60_000;

export interface NfsPaths {
  /** The member's directory for pools. */
  readonly directory: string;
  /** Holds the records, sockets and FUSE files of mapped disks. */
  readonly mappingsDirectory: string;
}

/** One driver call. Only commands may touch the paths on the export: a thread that waits for the server cannot be stopped. */
export interface NfsTools {
  readonly files: PoolFiles;
  readonly pool: PoolRef;
  readonly signal: AbortSignal;
  readonly mountPoint: string;
  /** The pool's own directory on the export. */
  readonly root: string;
  /** The local file that limits the number of commands that wait for this pool's server. */
  readonly gate: string;
  readonly pathOf: (disk: string) => string;
  /** Runs a command of `muster-nfs` that touches the server. */
  readonly access: (args: readonly string[], timeoutMs?: number) => Promise<string>;
}

export function createNfsTools(
  { directory, files, mappingsDirectory }: NfsPaths & Pick<NfsTools, 'files'>,
  pool: PoolRef,
  signal: AbortSignal,
): NfsTools {
  const mountPoint = join(directory, pool.name, 'export');
  const root = join(mountPoint, `muster-${pool.uid}`);
  const gate = join(mappingsDirectory, `${pool.uid}.gate`);
  return {
    files,
    pool,
    signal,
    mountPoint,
    root,
    gate,
    pathOf: (disk) => join(root, encodeName(disk)),
    access: (args, timeoutMs = commandTimeoutMs) => files.run(nfsProgram, [gate, ...args], signal, timeoutMs),
  };
}

export function hasExitCode(error: unknown, code: keyof typeof exitCodes): boolean {
  return isHostError(error) && error.failed?.exitCode === exitCodes[code];
}

export function readErrorOutput(error: unknown): string {
  return isHostError(error) ? (error.failed?.stderrTail.trim() ?? '') : '';
}
