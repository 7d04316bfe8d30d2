import { machine } from 'node:os';
import { diskFile, packMetadata, spooledDisk, type Disk, type Reading } from '../backup.ts';
import type { Range } from '../scratch-file.ts';
import { describeFile, readText, showName, showText, type Entry } from '../tar/entry.ts';
import { unshift } from '../tar/owners.ts';
import { createTreeWriter, type TreeWriter } from '../tree-writer.ts';
import { keepTemplates, mostTemplateBytes } from './keep-templates.ts';
import { findLayout, within, type Layout } from './layout.ts';
import { readIdRanges, type LxdIndex } from './parse-index.ts';

const mostSideFiles = 256;

/** One pass over the entries of an export makes an image of each of its disks. */
export async function splitDisks(
  index: LxdIndex,
  entries: AsyncIterable<Entry>,
  { spool, leaveOut }: Reading,
): Promise<ReadonlyMap<string, Disk>> {
  const layout = findLayout(index);
  const place = createPlacer(layout);
  const configs = new Map(index.snapshots.map(({ name, config }) => [name, config]));
  configs.set('', (index.instance ?? index.volume)?.config);
  const trees = new Map<string, readonly Range[]>();
  const sideFiles = new Map<string, string>();
  let open: { disk: string; writer: TreeWriter; ids: ReturnType<typeof readIdRanges> } | undefined;
  for await (const entry of entries) {
    const found = place(entry);
    if (found === undefined) {
      if (entry.type !== 'directory')
        leaveOut('files that belong to none of its disks', showName(entry.name));
    } else if (found.entry === undefined) {
      if (found.disk === '' && isSideFile(found.name, entry) && sideFiles.size < mostSideFiles)
        sideFiles.set(found.name, await readText(entry, mostTemplateBytes));
    } else {
      if (open?.disk !== found.disk) {
        if (open !== undefined) trees.set(open.disk, await open.writer.end());
        if (trees.has(found.disk)) throw new Error(`it has ${nameDisk(found.disk)} twice`);
        const ids = readIdRanges(configs.get(found.disk));
        open = { disk: found.disk, writer: createTreeWriter(spool, leaveOut), ids };
      }
      await open.writer.add(unshift(found.entry, open.ids));
    }
  }
  if (open !== undefined) trees.set(open.disk, await open.writer.end());
  const architecture = index.instance?.architecture || machine();
  const hasRun = index.instance?.config?.['volatile.apply_template'] !== 'create';
  const { described, texts } = keepTemplates(layout.root === '' ? new Map() : sideFiles, hasRun, leaveOut);
  return new Map(
    [...layout.folders.keys()].map((disk) => {
      const ranges = trees.get(disk);
      if (ranges === undefined) throw new Error(`it lacks ${nameDisk(disk)}`);
      const metadata =
        disk === '' ? packMetadata({ architecture, ...described }, texts) : packMetadata({ architecture });
      return [disk, spooledDisk(spool, ranges, metadata)];
    }),
  );
}

function nameDisk(disk: string): string {
  return disk === '' ? 'its disk' : `the disk of snapshot ${showText(disk)}`;
}

function isSideFile(name: string, { type, sizeBytes }: Entry): boolean {
  return (
    type === 'file' && sizeBytes <= mostTemplateBytes && /^(metadata\.yaml|templates\/[^/]+)$/.test(name)
  );
}

interface Placed {
  readonly disk: string;
  /** Within the folder of that disk. */
  readonly name: string;
  /** As it is to be packed. Absent for what LXD keeps beside the disk. */
  readonly entry?: Entry;
}

function createPlacer({ folders, isBlock, root }: Layout): (entry: Entry) => Placed | undefined {
  const disks = new Map([...folders].map(([disk, folder]) => [folder, disk]));
  return (entry) => {
    const ofImage = isBlock && entry.type === 'file' && entry.name.endsWith('.img');
    const imaged = ofImage ? disks.get(entry.name.slice(0, -'.img'.length)) : undefined;
    if (imaged !== undefined)
      return { disk: imaged, name: '', entry: describeFile(diskFile, entry.sizeBytes, entry.content) };
    const folder = [2, 3]
      .map((count) => entry.name.split('/', count).join('/'))
      .find((one) => disks.has(one));
    const disk = disks.get(folder ?? '');
    if (folder === undefined || disk === undefined) return undefined;
    const top = root === '' ? folder : `${folder}/${root}`;
    const name = isBlock ? undefined : within(top, entry.name);
    if (name === undefined) return { disk, name: within(folder, entry.name) ?? '' };
    const target = entry.type === 'link' ? within(top, entry.target) : entry.target;
    if (target === undefined)
      throw new Error(`${showName(entry.name)} is a hard link to what is not on its disk`);
    return { disk, name, entry: { ...entry, name, target } };
  };
}
