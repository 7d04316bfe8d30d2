import { join } from 'node:path';

/** Runs a program and returns its output. Rejects if it fails or exceeds the timeout. */
export type RunProgram = (program: string, args: readonly string[], timeoutMs: number) => Promise<string>;

const probeTimeoutMs = 5_000;

/** Where lxcfs is mounted. The default is the mount point of Debian's `lxcfs.service`. */
export function findLxcfsDirectory(environment: Readonly<Record<string, string | undefined>> = {}): string {
  return environment['MUSTER_LXCFS_DIR'] ?? '/var/lib/lxcfs';
}

/** Reads in a child process: a read from a hung FUSE server would block one of Node's I/O threads for good. */
export function isLxcfsRunning(directory: string, run: RunProgram): Promise<boolean> {
  return run('cat', [join(directory, 'proc', 'uptime')], probeTimeoutMs).then(
    (text) => text !== '',
    () => false,
  );
}
