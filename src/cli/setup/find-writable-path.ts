import { lstatSync, readdirSync, realpathSync, type Stats } from 'node:fs';
import path from 'node:path';

const [groupWrite, otherWrite, sticky] = [0o020, 0o002, 0o1000];

/** The first path through which a user other than root could change this file or directory tree. */
export function findWritablePath(given: string): string | undefined {
  const target = realpathSync(given);
  for (let child = target; child !== path.dirname(child); child = path.dirname(child)) {
    const stats = lstatSync(path.dirname(child));
    // In a sticky directory such as /tmp, other users cannot replace root's entries.
    if (stats.uid !== 0 || (isShared(stats) && (stats.mode & sticky) === 0)) return path.dirname(child);
  }
  const entries = lstatSync(target).isDirectory()
    ? readdirSync(target, { recursive: true, encoding: 'utf8' })
    : [];
  // A symlink has mode 777, and so counts as writable. That is harmless, because the npm package has no symlinks.
  return [target, ...entries.map((entry) => path.join(target, entry))].find((file) => {
    const stats = lstatSync(file);
    return stats.uid !== 0 || isShared(stats);
  });
}

function isShared({ mode, gid }: Stats): boolean {
  return (mode & otherWrite) !== 0 || ((mode & groupWrite) !== 0 && gid !== 0);
}
