import { execFile } from 'node:child_process';
import { join } from 'node:path';

const probeTimeoutMs = 5_000;

/** Where lxcfs is mounted. The default is the mount point of Debian's `lxcfs.service`. */
export function lxcfsDirectory(): string {
  return process.env['MUSTER_LXCFS_DIR'] ?? '/var/lib/lxcfs';
}

/** Reads in a child process: a read from a hung FUSE server would block one of Node's I/O threads for good. */
export function isLxcfsRunning(directory: string = lxcfsDirectory()): Promise<boolean> {
  return new Promise((resolve) => {
    const timer = setTimeout(() => {
      child.kill('SIGKILL');
      resolve(false);
    }, probeTimeoutMs);
    const child = execFile('cat', [join(directory, 'proc', 'uptime')], (error, text) => {
      clearTimeout(timer);
      resolve(error === null && text !== '');
    });
  });
}
