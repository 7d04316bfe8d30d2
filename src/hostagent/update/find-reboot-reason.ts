import { release } from 'node:os';
import { isThere } from '../../base/is-there.ts';
import { listDirectory } from '../exec/list-directory.ts';

const mark = '/run/reboot-required';

/** Why this host needs a reboot, if it does. */
export async function findRebootReason(): Promise<string | undefined> {
  const newer = findNewerKernel(release(), await listDirectory('/boot').catch(() => []));
  if (newer !== undefined) return `kernel ${newer} is installed, but ${release()} is running`;
  return (await isThere(mark)) ? `a package requested it in ${mark}` : undefined;
}

/** Debian leaves no mark for a kernel. Only one of the same flavour counts: any other is not what the host boots. */
export function findNewerKernel(running: string, bootFiles: readonly string[]): string | undefined {
  const flavourOf = (name: string): string => name.slice(Math.max(0, name.search(/-[a-z]/)));
  const newest = bootFiles
    .flatMap((file) => /^vmlinu[xz]-(.+)$/.exec(file)?.[1] ?? [])
    .filter((name) => flavourOf(name) === flavourOf(running))
    .reduce((best, name) => (name.localeCompare(best, 'en', { numeric: true }) > 0 ? name : best), running);
  return newest === running ? undefined : newest;
}
