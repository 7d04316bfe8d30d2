import { release } from 'node:os';
import { isAccessible } from '../../base/is-accessible.ts';
import { listDirectory } from '../exec/list-directory.ts';

const mark = '/run/reboot-required';

/** Returns why this host needs a reboot, or undefined. */
export async function findRebootReason(): Promise<string | undefined> {
  const newer = findNewerKernel(release(), await listDirectory('/boot').catch(() => []));
  if (newer !== undefined) return `kernel ${newer} is installed, but ${release()} is running`;
  return (await isAccessible(mark)) ? `a package requested it in ${mark}` : undefined;
}

/** Debian writes no marker for a new kernel. Only the running flavor counts, because the host does not boot any other. */
export function findNewerKernel(running: string, bootFiles: readonly string[]): string | undefined {
  const flavourOf = (name: string): string => name.slice(Math.max(0, name.search(/-[a-z]/)));
  const newest = bootFiles
    .flatMap((file) => /^vmlinu[xz]-(.+)$/.exec(file)?.[1] ?? [])
    .filter((name) => flavourOf(name) === flavourOf(running))
    .reduce((best, name) => (name.localeCompare(best, 'en', { numeric: true }) > 0 ? name : best), running);
  return newest === running ? undefined : newest;
}
