import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import type { RunProgram } from './lxcfs.ts';

/** For commands that have no command broker. After `path`, it searches the system's directories, of which a user's PATH lacks some. */
export function createLocalRunner(path?: string): RunProgram {
  const env = { PATH: [path, '/usr/sbin:/sbin:/usr/bin:/bin'].filter(Boolean).join(':') };
  return async (program, args, timeout) =>
    (await promisify(execFile)(program, args, { env, timeout, killSignal: 'SIGKILL' })).stdout;
}
