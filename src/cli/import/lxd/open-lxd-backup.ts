import type { Backup } from '../backup.ts';
import { openContent, type InputSource } from '../open-content.ts';
import { readText, type Entry } from '../../../base/tar/entry.ts';
import { readEntries } from '../../../base/tar/read-entries.ts';
import { findArchiveLayout } from './layout.ts';
import { maxYamlBytes, parseLxdIndex, type LxdIndex } from './parse-index.ts';
import { convertOptimizedExport, requireReceiver } from './receive-streams.ts';
import { splitDisks } from './split-disks.ts';

export const lxdIndexEntry = 'backup/index.yaml';

/** Opens the output of `lxc export`, `incus export` or their `storage volume export`. */
export async function openLxdBackup(source: InputSource, indexText: string): Promise<Backup> {
  const index = await completeIndex(source, indexText);
  const { instance, volume, snapshots, optimizedFor, type } = index;
  const layout = findArchiveLayout(index);
  const receiver = optimizedFor === undefined ? undefined : requireReceiver(optimizedFor, layout);
  const hasTpm = Object.values(instance?.expanded_devices ?? {}).some((device) => device['type'] === 'tpm');
  const isStateful = snapshots.some(({ stateful }) => stateful === true);
  return {
    what: 'an LXD or Incus export',
    instance,
    volume,
    snapshots,
    left: [
      ...(type === 'virtual-machine' ? ['its UEFI variables'] : []),
      ...(hasTpm ? ['its TPM state'] : []),
      ...(isStateful ? ['the memory in its stateful snapshots'] : []),
    ],
    async read(reading) {
      await using content = await openContent({ ...source, report: reading.report });
      const entries = withoutIndex(readEntries(content.reader));
      const plain =
        receiver === undefined
          ? entries
          : convertOptimizedExport({ ...reading, receiver, layout, signal: source.signal }, entries);
      return await splitDisks(index, plain, reading);
    },
  };
}

async function* withoutIndex(entries: AsyncIterable<Entry>): AsyncGenerator<Entry> {
  let count = 0;
  for await (const entry of entries) {
    if (entry.name !== lxdIndexEntry) yield entry;
    else if (++count > 1) throw new Error(`it has ${lxdIndexEntry} twice`);
  }
}

/** Older exports describe the instance only in a file on its disk, which takes one more pass to read. */
async function completeIndex(source: InputSource, text: string): Promise<LxdIndex> {
  const index = parseLxdIndex(text);
  if (index.instance !== undefined || index.volume !== undefined) return index;
  await using content = await openContent(source);
  const wanted = `${findArchiveLayout(index).directories.get('') ?? ''}/backup.yaml`;
  for await (const entry of readEntries(content.reader)) {
    if (entry.name !== wanted) continue;
    const whole = parseLxdIndex(text, await readText(entry, maxYamlBytes));
    if (whole.instance !== undefined) return whole;
  }
  throw new Error(
    'it has no instance configuration; export it with LXD 5.0 or later, or without --optimized-storage',
  );
}
