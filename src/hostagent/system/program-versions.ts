import type { HostProgram } from '../../api/cluster/host-resources.ts';
import type { CommandRunner } from '../exec/command.ts';
import { findProgram } from '../exec/find-program.ts';

/** The first program of each entry is asked for its version. The others are required too. */
const programs: Readonly<Record<HostProgram, readonly [string, ...string[]]>> = {
  btrfs: ['btrfs'],
  ceph: ['ceph-mon', 'ceph-mgr', 'ceph-osd', 'ceph'],
  cephfs: ['ceph-mds', 'ceph-fuse', 'bindfs', 'getfattr'],
  lvm: ['lvm', 'thin_check'],
  ovn: ['ovn-controller', 'ovs-vswitchd'],
  'ovn-central': ['ovn-northd'],
  rbd: ['rbd'],
  zfs: ['zfs'],
};

export const hostPrograms = Object.keys(programs) as readonly HostProgram[]; // the type of `programs` has exactly these keys

/**
 * The reader returns undefined for a program that is missing or broken. Versions are cached until the program's
 * file changes.
 */
export function createVersionReader(commands: CommandRunner) {
  const known = new Map<HostProgram, { readonly changedMs: number; readonly version: string | undefined }>();
  return async (name: HostProgram, signal: AbortSignal): Promise<string | undefined> => {
    const [main, ...others] = await Promise.all(programs[name].map(findProgram));
    if (main === undefined || others.includes(undefined)) return undefined;
    if (known.get(name)?.changedMs === main.changedMs) return known.get(name)?.version;
    const args = [name === 'lvm' ? 'version' : '--version'];
    const said = await commands.run({ program: main.path, args }, signal).catch(() => '');
    const version = /\d+(\.\d+)+/.exec(said)?.[0];
    if (version !== undefined) known.set(name, { changedMs: main.changedMs, version });
    return version;
  };
}
