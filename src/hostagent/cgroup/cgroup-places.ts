import { readdir, readFile, rmdir } from 'node:fs/promises';
import { join } from 'node:path';
import { sha256Hex } from '../../base/sha256-hex.ts';
import { systemCodeOf } from '../../base/system-code-of.ts';
import { hostErrorFrom } from '../exec/host-error.ts';

/** Members may share a machine and its cgroups; no two share a directory. */
export function cgroupBaseOf(directory: string): string {
  return `muster/${sha256Hex(directory).slice(0, 12)}`;
}

/** Below the cgroup of a container: that of its processes, beside the one of liblxc's. */
export const payloadCgroup = 'payload';

/**
 * Directories below which liblxc usually makes cgroups: of each hierarchy, where the host's first process is. It may have been
 * elsewhere when a container began: of what runs, `locateCgroup` knows better.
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

/** Where the cgroup is that a process is in or below, in each hierarchy; empty when the process has ended. */
export async function locateCgroup(pid: number, cgroup: string): Promise<readonly string[]> {
  const [mounts, own] = await Promise.all([
    readFile('/proc/self/mountinfo', 'utf8'),
    readFile(`/proc/${pid}/cgroup`, 'utf8').catch(() => ''),
  ]);
  return parseCgroupPlaces(mounts, own, cgroup);
}

export function parseCgroupPlaces(mountInfo: string, process: string, cgroup: string): readonly string[] {
  const hierarchies = mountInfo.split('\n').flatMap((line) => {
    const [, , , root = '', point = ''] = line.split(' ');
    const [type, , options = ''] = line.replace(/^.* - /, '').split(' ');
    const names = type === 'cgroup2' ? [''] : options.split(',');
    return type === 'cgroup' || type === 'cgroup2' ? [{ root: root.replace(/\/$/, ''), point, names }] : [];
  });
  return process.split('\n').flatMap((line) => {
    const [, names = '', ...rest] = line.split(':');
    const path = rest.join(':');
    // Processes inside may have moved further down.
    const end = `${path}/`.indexOf(`/${cgroup}/`);
    const mount = hierarchies.find(
      (one) => names.split(',').every((name) => one.names.includes(name)) && path.startsWith(`${one.root}/`),
    );
    if (end === -1 || mount === undefined) return [];
    return [join(mount.point, path.slice(mount.root.length, end), cgroup)];
  });
}

/** With all below it, which must be empty. */
export async function removeCgroup(directory: string): Promise<void> {
  try {
    // Mostly nothing is below it, and to list its dozens of files would be most of the work.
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
