import { execFileSync, spawn, type ChildProcess } from 'node:child_process';
import { mkdirSync, rmSync, statfsSync, statSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';

/** A file system behind a process, which answers nothing while that process is stopped, as a disk that hangs. */
export interface HangingDisk {
  /** What waits for it then cannot be killed, as the first process that has asked it something shows. */
  hang(): void;
  wake(): void;
  dispose(): void;
}

// The kernel may answer for it so long. Without that each name of each path is asked for again, a million times in a test.
const cacheSeconds = 0.1;
const cacheOptions = `attr_timeout=${cacheSeconds},entry_timeout=${cacheSeconds},negative_timeout=0`;

/**
 * Shows `content` at `directory`. Two file systems stand on one another: a request that the upper one has taken
 * and cannot pass on waits in the kernel without a way out; one that nobody took could still be killed.
 */
export async function mountHangingDisk(content: string, directory: string): Promise<HangingDisk> {
  const middle = `${content}.middle`;
  const daemons = [await mountOver(content, middle), await mountOver(middle, directory)];
  const wake = (): void => {
    daemons[0]?.kill('SIGCONT');
  };
  return {
    hang() {
      // Files are released in the background. If the upper one got stuck in that, it would take no further request.
      statfsSync(directory);
      daemons[0]?.kill('SIGSTOP');
    },
    wake,
    dispose() {
      wake();
      for (const mounted of [directory, middle]) execFileSync('umount', ['-l', mounted]);
      for (const daemon of daemons) daemon.kill('SIGKILL');
      rmSync(middle, { recursive: true });
    },
  };
}

async function mountOver(content: string, directory: string): Promise<ChildProcess> {
  mkdirSync(directory, { recursive: true });
  const before = statSync(directory).dev;
  const daemon = spawn('bindfs', ['-f', '-o', cacheOptions, path.resolve(content), directory], {
    stdio: 'inherit',
  });
  for (let look = 0; statSync(directory).dev === before; look += 1) {
    if (look === 500 || daemon.exitCode !== null) throw new Error(`bindfs did not mount ${directory}`);
    await delay(20);
  }
  return daemon;
}
