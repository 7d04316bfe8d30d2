import { machine } from 'node:os';
import { asObject } from '../../../base/json-object.ts';
import { diskFile, packMetadata, spooledDisk, type Disk, type BackupReadContext } from '../backup.ts';
import type { Range } from '../../../base/nameless-file.ts';
import {
  describeFile,
  readText,
  printableEntryName,
  printableText,
  type Entry,
} from '../../../base/tar/entry.ts';
import { unshiftOwnerIds, type IdRange } from '../owners.ts';
import { createTreeWriter, type ReportSkippedItem, type TreeWriter } from '../tree-writer.ts';
import { findArchiveLayout, relativeEntryName, type ArchiveLayout } from './layout.ts';
import { listOf, parseFields, readIdRanges, textOf, type LxdIndex } from './parse-index.ts';

const maxSideFiles = 256;

// These limits on templates match those that members enforce.
const maxTemplateBytes = 65_536;
const maxTemplates = 32;
const templateName = /^\w[\w.+@-]{0,88}$/;

/** Builds an image of each disk in one pass over the entries of an export. */
export async function splitDisks(
  index: LxdIndex,
  entries: AsyncIterable<Entry>,
  reading: BackupReadContext,
): Promise<ReadonlyMap<string, Disk>> {
  const layout = findArchiveLayout(index);
  const place = createPlacer(layout);
  const trees = createTrees(index, reading);
  const sideFiles = new Map<string, string>();
  for await (const entry of entries) {
    const found = place(entry);
    if (found?.entry !== undefined) await trees.add(found.disk, found.entry);
    else if (found === undefined && entry.type !== 'directory')
      reading.leaveOut('files that belong to none of its disks', printableEntryName(entry.name));
    else if (found?.disk === '' && isSideFile(found.name, entry) && sideFiles.size < maxSideFiles)
      sideFiles.set(found.name, await readText(entry, maxTemplateBytes));
  }
  const packed = await trees.end();
  const metadata = describeDisks(index, sideFiles, reading);
  return new Map(
    [...layout.directories.keys()].map((disk) => {
      const ranges = packed.get(disk);
      if (ranges === undefined) throw new Error(`it lacks ${nameDisk(disk)}`);
      return [disk, spooledDisk(reading.spool, ranges, disk === '' ? metadata.present : metadata.past)];
    }),
  );
}

/** Packs the disks one after the other, in the export's order. Each uses the ID map from the time it was taken. */
function createTrees({ instance, volume, snapshots }: LxdIndex, { spool, leaveOut }: BackupReadContext) {
  const configs = new Map(snapshots.map(({ name, config }) => [name, config]));
  configs.set('', (instance ?? volume)?.config);
  const packed = new Map<string, readonly Range[]>();
  let open: { disk: string; writer: TreeWriter; ids: readonly IdRange[] } | undefined;
  const end = async (): Promise<ReadonlyMap<string, readonly Range[]>> => {
    if (open !== undefined) packed.set(open.disk, await open.writer.end());
    return packed;
  };
  const add = async (disk: string, entry: Entry): Promise<void> => {
    if (open?.disk !== disk) {
      if ((await end()).has(disk)) throw new Error(`it has ${nameDisk(disk)} twice`);
      open = { disk, writer: createTreeWriter(spool, leaveOut), ids: readIdRanges(configs.get(disk)) };
    }
    await open.writer.add(unshiftOwnerIds(entry, open.ids));
  };
  return { add, end };
}

function describeDisks(
  { type, instance }: LxdIndex,
  files: ReadonlyMap<string, string>,
  { leaveOut }: BackupReadContext,
) {
  const architecture = instance?.architecture || machine();
  const hasRun = instance?.config?.['volatile.apply_template'] !== 'create';
  const { described, texts } = preserveImageTemplates(
    type === 'container' ? files : new Map(),
    hasRun,
    leaveOut,
  );
  return {
    present: packMetadata({ architecture, ...described }, texts),
    past: packMetadata({ architecture }),
  };
}

function nameDisk(disk: string): string {
  return disk === '' ? 'its disk' : `the disk of snapshot ${printableText(disk)}`;
}

function isSideFile(name: string, { type, sizeBytes }: Entry): boolean {
  return type === 'file' && sizeBytes <= maxTemplateBytes && /^(metadata\.yaml|templates\/[^/]+)$/.test(name);
}

interface Placed {
  readonly disk: string;
  /** The entry's path, relative to the directory of its disk in the export. */
  readonly name: string;
  /** The entry to pack. Absent for the files that LXD keeps beside the disk. */
  readonly entry?: Entry;
}

function createPlacer({ directories, isBlock, root }: ArchiveLayout): (entry: Entry) => Placed | undefined {
  const disks = new Map([...directories].map(([disk, directory]) => [directory, disk]));
  return (entry) => {
    const ofImage = isBlock && entry.type === 'file' && entry.name.endsWith('.img');
    const imaged = ofImage ? disks.get(entry.name.slice(0, -'.img'.length)) : undefined;
    if (imaged !== undefined)
      return { disk: imaged, name: '', entry: describeFile(diskFile, entry.sizeBytes, entry.content) };
    const directory = [2, 3]
      .map((count) => entry.name.split('/', count).join('/'))
      .find((one) => disks.has(one));
    const disk = disks.get(directory ?? '');
    if (directory === undefined || disk === undefined) return undefined;
    const top = root === '' ? directory : `${directory}/${root}`;
    const name = isBlock ? undefined : relativeEntryName(top, entry.name);
    if (name === undefined) return { disk, name: relativeEntryName(directory, entry.name) ?? '' };
    const target = entry.type === 'link' ? relativeEntryName(top, entry.target) : entry.target;
    if (target === undefined)
      throw new Error(`${printableEntryName(entry.name)} is a hard link to a file outside its disk`);
    return { disk, name, entry: { ...entry, name, target } };
  };
}

/**
 * Keeps the templates of a container's image, which copies of it need. `files` are the files beside its rootfs. Once it has
 * run, the `create` trigger is dropped because it would overwrite the owner's changes, except for /etc/hostname, which is
 * never unpacked.
 */
export function preserveImageTemplates(
  files: ReadonlyMap<string, string>,
  hasRun: boolean,
  leaveOut: ReportSkippedItem,
) {
  const metadata = parseFields(files.get('metadata.yaml') || '{}', 'metadata.yaml');
  const texts = new Map<string, string>();
  const kept: (readonly [string, object])[] = [];
  for (const [path, said] of Object.entries(asObject(metadata['templates']))) {
    const template = asObject(said);
    const file = textOf(template['template']);
    const text = files.get(`templates/${file}`);
    if (text === undefined || !templateName.test(file) || kept.length === maxTemplates) {
      leaveOut('templates', `that for ${printableText(path)}`);
      continue;
    }
    const isDone = hasRun && !/^\/?etc\/hostname$/.test(path);
    const when = listOf(template['when']).filter((trigger) => !(isDone && trigger === 'create'));
    kept.push([path, { ...template, when }]);
    texts.set(`templates/${file}`, text);
  }
  return { described: { properties: metadata['properties'], templates: Object.fromEntries(kept) }, texts };
}
