import { dirname } from 'node:path';

/** The `stat` format for a directory's mode, owner, group and path. */
export const barrierFormat = '%a %u %g %n';

/**
 * Returns the first of these directories that a process with this user and group ID cannot traverse. A
 * container's root must reach its root file system with its own permissions.
 */
export function findBarrier(lines: readonly string[], id: number): string | undefined {
  const barrier = lines.map(parseDirectory).find((directory) => !mayPass(directory, id));
  return barrier?.path;
}

/** Returns the ancestors from the root downwards, without `path` itself. */
export function ancestorsOf(path: string): readonly string[] {
  const parent = dirname(path);
  return parent === path ? [] : [...ancestorsOf(parent), parent];
}

interface Directory {
  readonly mode: number;
  readonly uid: number;
  readonly gid: number;
  readonly path: string;
}

function parseDirectory(line: string): Directory {
  const [mode = '', uid = '', gid = '', ...path] = line.split(' ');
  return { mode: Number.parseInt(mode, 8), uid: Number(uid), gid: Number(gid), path: path.join(' ') };
}

function mayPass({ mode, uid, gid }: Directory, id: number): boolean {
  if (uid === id) return (mode & 0o100) !== 0;
  return (mode & (gid === id ? 0o010 : 0o001)) !== 0;
}
