import { readdir, readFile, rmdir } from 'node:fs/promises';
import { join } from 'node:path';
import { sha256Hex } from '../../base/sha256-hex.ts';
import { systemCodeOf } from '../../base/system-code-of.ts';
import { hostErrorFrom } from '../exec/host-error.ts';

/** Derives the cgroup from the member's directory, which is unique even if several members share a host. */
export function cgroupBaseOf(directory: string): string {
  return `muster/${sha256Hex(directory).slice(0, 12)}`;
}

/** The child of a container's cgroup that holds its processes. liblxc's own processes are in a sibling. */
export const payloadCgroup = 'payload';

/**
 * Returns the directories in which liblxc usually creates cgroups: the cgroup of PID 1 in each hierarchy. PID 1
 * may have moved since a container started, so use `locateCgroup` for a running container.
 */
export async function listCgroupRoots(): Promise<readonly string[]> {
  const [mounts, own] = await Promise.all([
    readFile('/proc/mounts', 'utf8'),
    readFile('/proc/1/cgroup', 'utf8'),
  ]);
  return parseCgroupRoots(mounts, own);
}

export function parseCgroupRoots(mounts: string, firstProcess: string): readonly string[] {
  const points = mounts
    .split('\n')
    .map((line) => line.split(' '))
    .filter(([, , type]) => type === 'cgroup' || type === 'cgroup2')
    .map(([, point = '']) => point);
  const below = firstProcess.split('\n').map((line) => line.split(':').slice(2).join(':'));
  const bases = [
    '/',
    ...below.filter((path) => path !== '').map((path) => path.replace(/\/init\.scope$/, '/')),
  ];
  return [
    ...new Set(points.flatMap((point) => bases.map((base) => join(point, base).replace(/(.)\/$/, '$1')))),
  ];
}

/** Returns the directories of a cgroup that contains the process, one per hierarchy. Empty if the process has exited. */
export async function locateCgroup(pid: number, cgroup: string): Promise<readonly string[]> {
  const [mounts, own] = await Promise.all([
    readFile('/proc/self/mountinfo', 'utf8'),
    readFile(`/proc/${pid}/cgroup`, 'utf8').catch(() => ''),
  ]);
  return parseCgroupDirectories(mounts, own, cgroup);
}

export function parseCgroupDirectories(
  mountInfo: string,
  process: string,
  cgroup: string,
): readonly string[] {
  const hierarchies = mountInfo.split('\n').flatMap((line) => {
    const [, , , root = '', point = ''] = line.split(' ');
    const [type, , options = ''] = line.replace(/^.* - /, '').split(' ');
    const names = type === 'cgroup2' ? [''] : options.split(',');
    return type === 'cgroup' || type === 'cgroup2' ? [{ root: root.replace(/\/$/, ''), point, names }] : [];
  });
  return process.split('\n').flatMap((line) => {
    const [, names = '', ...rest] = line.split(':');
    const path = rest.join(':');
    // The container may have moved its processes into descendant cgroups.
    const end = `${path}/`.indexOf(`/${cgroup}/`);
    const mount = hierarchies.find(
      (one) => names.split(',').every((name) => one.names.includes(name)) && path.startsWith(`${one.root}/`),
    );
    if (end === -1 || mount === undefined) return [];
    return [join(mount.point, path.slice(mount.root.length, end), cgroup)];
  });
}

/** Removes a cgroup and its descendants, none of which may contain processes. */
export async function removeCgroup(directory: string): Promise<void> {
  try {
    // Tries rmdir first: most cgroups have no children, and listing their dozens of files would be most of the work.
    await rmdir(directory).catch(async (error: unknown) => {
      if (systemCodeOf(error) === 'ENOENT') return;
      for (const entry of await readdir(directory, { withFileTypes: true })) {
        if (entry.isDirectory()) await removeCgroup(join(directory, entry.name));
      }
      await rmdir(directory);
    });
  } catch (error) {
    if (systemCodeOf(error) !== 'ENOENT') throw hostErrorFrom(error, `removing cgroup ${directory}`);
  }
}
