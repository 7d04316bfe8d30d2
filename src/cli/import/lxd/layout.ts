import type { LxdIndex } from './parse-index.ts';

/** Where an export has its disks. Names are bytes, as those of entries are. */
export interface Layout {
  /** The folder of each, without `.img` or `.bin`, by its snapshot. Oldest first, and at last the present one as "". */
  readonly folders: ReadonlyMap<string, string>;
  /** What counts of each is the file `FOLDER.img`. */
  readonly isBlock: boolean;
  /** Else the files are below this within the folder. */
  readonly root: '' | 'rootfs';
}

const places = {
  container: ['container', 'snapshots'],
  custom: ['volume', 'volume-snapshots'],
  'virtual-machine': ['virtual-machine', 'virtual-machine-snapshots'],
} as const;

export function findLayout({ type, volume, snapshots }: LxdIndex): Layout {
  const [present, past] = places[type];
  const folders = snapshots.map(({ name }) => [name, `backup/${past}/${toBytes(name)}`] as const);
  return {
    folders: new Map([...folders, ['', `backup/${present}`]]),
    isBlock: type === 'virtual-machine' || ['block', 'iso'].includes(volume?.content_type ?? ''),
    root: type === 'container' ? 'rootfs' : '',
  };
}

export function toBytes(text: string): string {
  return Buffer.from(text).toString('latin1');
}

/** The rest of a name within a folder; undefined for one that is elsewhere. */
export function within(folder: string, name: string): string | undefined {
  if (folder === '') return name;
  return `${name}/`.startsWith(`${folder}/`) ? name.slice(folder.length + 1) : undefined;
}
