import type { HostProgram } from '../../api/cluster/host-resources.ts';
import type { CommandRunner } from '../exec/command.ts';
import { findProgram } from '../exec/find-program.ts';

/** The first is asked for its version; without any of the others it is of no use. */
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

export const hostPrograms = Object.keys(programs) as readonly HostProgram[]; // by its type

/** Answers undefined for what is not installed, or does not work. A program is run again when its file has changed. */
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
