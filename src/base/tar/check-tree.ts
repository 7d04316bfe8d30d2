import { printableEntryName, type Entry } from './entry.ts';

/** The limit for all names of one tree, which are held in memory. */
const maxNameBytes = 1024 ** 3;
const bytesBesideName = 100;

/**
 * Returns a function that throws for an entry that no real file tree could contain. A member unpacks without privileges and
 * would not be harmed, but the result of unpacking such an archive would be unpredictable.
 */
export function createTreeCheck(): (entry: Pick<Entry, 'name' | 'target' | 'type'>) => void {
  const isDirectory = new Map([['', true]]);
  let heldBytes = 0;
  const remember = (name: string, value: boolean): void => {
    heldBytes += name.length + bytesBesideName;
    if (heldBytes > maxNameBytes) throw new Error(`it has more than ${isDirectory.size} files in one tree`);
    // Copied, because a substring would keep its whole parent string alive.
    isDirectory.set(Buffer.from(name, 'latin1').toString('latin1'), value);
  };
  return ({ name, target, type }) => {
    const known = isDirectory.get(name);
    if (known === true && type === 'directory') return;
    if (name === '') throw new Error('its root is not a directory');
    if (known !== undefined) throw new Error(`it has ${printableEntryName(name)} twice`);
    if (type === 'link' && isDirectory.get(target) !== false)
      throw new Error(
        `${printableEntryName(name)} is a hard link to ${printableEntryName(target)}, which is not an earlier file in the archive`,
      );
    let parent = parentOf(name);
    for (; !isDirectory.has(parent); parent = parentOf(parent)) remember(parent, true);
    if (isDirectory.get(parent) === false)
      throw new Error(
        `${printableEntryName(name)} is below ${printableEntryName(parent)}, which is not a directory`,
      );
    remember(name, type === 'directory');
  };
}

function parentOf(name: string): string {
  return name.slice(0, Math.max(0, name.lastIndexOf('/')));
}
