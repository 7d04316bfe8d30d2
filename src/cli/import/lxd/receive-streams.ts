import { asObject } from '../../../base/json-object.ts';
import { diskFile, type BackupReadContext } from '../backup.ts';
import type { Range } from '../../../base/nameless-file.ts';
import { openSpool, spoolAll } from '../scratch-file.ts';
import { createByteReader } from '../../../base/tar/byte-reader.ts';
import { readText, printableEntryName, printableText, type Entry } from '../../../base/tar/entry.ts';
import { cleanName, readEntries } from '../../../base/tar/read-entries.ts';
import { toBytes, type ArchiveLayout } from './layout.ts';
import { listOf, maxYamlBytes, parseFields, textOf } from './parse-index.ts';
import { openBtrfs, openZfsDatasets, openZfsVolumes, type OpenReceiver } from './receivers.ts';

interface Receiving extends BackupReadContext {
  readonly receiver: OpenReceiver;
  readonly layout: ArchiveLayout;
  readonly signal: AbortSignal;
}

const headerEntry = 'backup/optimized_header.yaml';
const maxStreams = 100_000;
const plainWay = 'export it without --optimized-storage';

export function requireReceiver(optimizedFor: string, { isBlock }: ArchiveLayout): OpenReceiver {
  if (optimizedFor !== 'btrfs' && optimizedFor !== 'zfs')
    throw new Error(
      `it contains streams of the driver "${printableText(optimizedFor)}", which is not supported; ${plainWay}`,
    );
  if (process.getuid?.() !== 0)
    throw new Error(
      `it contains ${optimizedFor} streams, which need root and the driver's tools on this host; or ${plainWay}`,
    );
  if (optimizedFor === 'btrfs') return openBtrfs;
  return isBlock ? openZfsVolumes : openZfsDatasets;
}

/** Converts the entries of an optimized export to those of a plain one. No stream is received unless the archive is complete. */
export async function* convertOptimizedExport(
  { receiver, layout, leaveOut, report, signal }: Receiving,
  entries: AsyncIterable<Entry>,
): AsyncGenerator<Entry> {
  await using spool = await openSpool();
  const streams = new Map<string, Range>();
  let header = '{}';
  for await (const entry of entries) {
    if (entry.name === headerEntry) header = await readText(entry, maxYamlBytes);
    else if (entry.type !== 'file' || !entry.name.endsWith('.bin')) yield entry;
    else if (streams.has(entry.name)) throw new Error(`it has ${printableEntryName(entry.name)} twice`);
    else if (streams.size === maxStreams) throw new Error(`it has more than ${maxStreams} streams`);
    else streams.set(entry.name, await spoolAll(spool, bytesOf(entry)));
  }
  const nested = listNested(header);
  await using scratch = await receiver(signal);
  for (const [disk, directory] of layout.directories) {
    for (const path of ['', ...(nested.get(disk) ?? [])]) {
      const name = nameStream(directory, path);
      const range = streams.get(name);
      if (range === undefined) throw new Error(`it lacks ${printableEntryName(name)}`);
      streams.delete(name);
      report(`receiving ${printableEntryName(name)}`);
      const tree = scratch.receive(spool.read([range]));
      try {
        for await (const entry of readEntries(createByteReader(tree)))
          yield place(entry, directory, path, layout);
      } finally {
        await tree.return(undefined);
      }
    }
  }
  // On ZFS, the files that LXD keeps beside a VM's disk have their own streams.
  for (const directory of layout.directories.values()) streams.delete(`${directory}-config.bin`);
  for (const name of streams.keys())
    leaveOut('streams that belong to none of its disks', printableEntryName(name));
}

async function* bytesOf({ content }: Entry): AsyncGenerator<Buffer> {
  let end = 0;
  for await (const { at, bytes } of content) {
    // A repacked archive may store the file as sparse.
    for (; end < at; end += Math.min(at - end, 1024 ** 2)) yield Buffer.alloc(Math.min(at - end, 1024 ** 2));
    yield bytes;
    end += bytes.length;
  }
}

/** Returns the subvolumes within each disk, such as those that Docker creates, with parents before children. */
function listNested(header: string): ReadonlyMap<string, readonly string[]> {
  const all = listOf(parseFields(header, 'optimized_header.yaml')['subvolumes']).map(asObject);
  const byDisk = Map.groupBy(all, ({ snapshot }) => textOf(snapshot));
  const pathsOf = (some: typeof all) => some.map(({ path }) => cleanName(toBytes(textOf(path))));
  return new Map([...byDisk].map(([disk, some]) => [disk, pathsOf(some).filter(Boolean).toSorted()]));
}

function nameStream(directory: string, path: string): string {
  return path === ''
    ? `${directory}.bin`
    : `${directory}_${path.replaceAll('-', '--').replaceAll('/', '-')}.bin`;
}

function place(entry: Entry, directory: string, path: string, { isBlock }: ArchiveLayout): Entry {
  if (isBlock && path === '' && entry.name === diskFile) return { ...entry, name: `${directory}.img` };
  const below = (name: string): string => [directory, path, name].filter(Boolean).join('/');
  return {
    ...entry,
    name: below(entry.name),
    target: entry.type === 'link' ? below(entry.target) : entry.target,
  };
}
