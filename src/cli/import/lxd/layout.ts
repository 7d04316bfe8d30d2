import type { LxdIndex } from './parse-index.ts';

/** The location of the disks in an export. Names are raw bytes, like those of entries. */
export interface ArchiveLayout {
  /** Each disk's directory, without `.img` or `.bin`, by snapshot name. Oldest first, and the current disk last, as "". */
  readonly directories: ReadonlyMap<string, string>;
  /** Each disk is the file `DIRECTORY.img`. */
  readonly isBlock: boolean;
  /** Unless `isBlock`, the path of the files within the directory. */
  readonly root: '' | 'rootfs';
}

const places = {
  container: ['container', 'snapshots'],
  custom: ['volume', 'volume-snapshots'],
  'virtual-machine': ['virtual-machine', 'virtual-machine-snapshots'],
} as const;

export function findArchiveLayout({ type, volume, snapshots }: LxdIndex): ArchiveLayout {
  const [present, past] = places[type];
  const directories = snapshots.map(({ name }) => [name, `backup/${past}/${toBytes(name)}`] as const);
  return {
    directories: new Map([...directories, ['', `backup/${present}`]]),
    isBlock: type === 'virtual-machine' || ['block', 'iso'].includes(volume?.content_type ?? ''),
    root: type === 'container' ? 'rootfs' : '',
  };
}

export function toBytes(text: string): string {
  return Buffer.from(text).toString('latin1');
}

/** Returns the name relative to a directory, or undefined if it is outside that directory. */
export function relativeEntryName(directory: string, name: string): string | undefined {
  if (directory === '') return name;
  return `${name}/`.startsWith(`${directory}/`) ? name.slice(directory.length + 1) : undefined;
}
