import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import type { RunProgram } from './lxcfs.ts';

/** For commands that have no command broker. It adds the sbin directories, which an ordinary user's PATH lacks. */
export const runLocalProgram: RunProgram = async (program, args, timeout) => {
  const env = { PATH: `${process.env['PATH'] ?? ''}:/usr/sbin:/sbin:/usr/bin:/bin` };
  return (await promisify(execFile)(program, args, { env, timeout, killSignal: 'SIGKILL' })).stdout;
};
