import { realpath, stat } from 'node:fs/promises';
import path from 'node:path';
import { acmeHooksDirectory } from '../../api/cluster/acme.ts';

export interface TxtRecord {
  /** With the trailing dot. */
  readonly name: string;
  readonly value: string;
}

/** Runs a DNS hook. Rejects with the end of its stderr if it fails. */
export type DnsHook = (
  hook: string,
  action: 'cleanup' | 'present',
  record: TxtRecord,
  signal: AbortSignal,
) => Promise<void>;

type Run = (
  program: string,
  input: string,
  signal: AbortSignal,
  args: readonly string[],
) => Promise<{ readonly exitCode: number; readonly stderr: string }>;

const saidChars = 300;
const othersWrite = 0o022;
const sticky = 0o1000;

/** The API can only select a hook by name, from a directory that is controlled by root on this host. */
export function openDnsHook(dataRoot: string, run: Run): DnsHook {
  return async (hook, action, { name, value }, signal) => {
    const program = await findDnsHook(dataRoot, hook);
    const { exitCode, stderr } = await run(program, '', signal, [action, name, value]);
    if (exitCode === 0) return;
    throw new Error(
      `the hook ${hook} failed at "${action}" with exit code ${exitCode}: ${stderr.trim().slice(-saidChars)}`,
    );
  };
}

/** Returns the path of the program. Rejects if it is missing, or unsafe to run. */
export async function findDnsHook(dataRoot: string, hook: string): Promise<string> {
  const directory = path.join(dataRoot, acmeHooksDirectory);
  const named = path.join(directory, path.basename(hook));
  const program = await realpath(named).catch(() => {
    throw new Error(
      `there is no ${named} on the leader; install it as root on every member that can become the leader`,
    );
  });
  const realDirectory = await realpath(directory);
  // A user who can write to any ancestor of the hook directory or of the program could replace the program.
  for (const place of [...listWay(realDirectory), ...listWay(program)]) {
    const found = await stat(place);
    const isGuarded = found.isDirectory() && (found.mode & sticky) !== 0 && place !== realDirectory;
    const isOpen = (found.mode & othersWrite) !== 0 && !isGuarded;
    if (found.uid !== 0 || isOpen)
      throw new Error(`${named} was not run: ${place} is writable by users other than root`);
  }
  return program;
}

function listWay(place: string): readonly string[] {
  const above = path.dirname(place);
  return above === place ? [place] : [place, ...listWay(above)];
}
