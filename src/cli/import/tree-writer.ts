import { readFileSync } from 'node:fs';
import { promisify } from 'node:util';
import { gzip } from 'node:zlib';
import { createTreeCheck } from '../../base/tar/check-tree.ts';
import { printableEntryName, type Entry } from '../../base/tar/entry.ts';
import { withoutHoles } from '../../base/tar/find-holes.ts';
import { formatHeaders } from '../../base/tar/format-headers.ts';
import { tarEnd, tarPadding } from '../../base/tar/header.ts';
import { withAclsAsAttributes, type FindId } from './owners.ts';
import type { Range } from '../../base/nameless-file.ts';
import type { Spool } from './scratch-file.ts';

/** Packs files in the format that members unpack, without writing them to this host's file system. */
export interface TreeWriter {
  add(entry: Entry): Promise<void>;
  /** Returns the position of the gzipped tarball in the spool. */
  end(): Promise<readonly Range[]>;
}

/** Called for each item that is left out, with its category and its name. */
export type ReportSkippedItem = (what: string, example: string) => void;

const batchBytes = 1024 ** 2;
const compress = promisify(gzip);

/**
 * Each batch is gzipped separately, so that a large file's header, which is known only after its data, can be placed before
 * it.
 */
export function createTreeWriter(spool: Spool, leaveOut: ReportSkippedItem): TreeWriter {
  const ranges: Range[] = [];
  const check = createTreeCheck();
  let batch = { parts: [] as Uint8Array[], sizeBytes: 0 };
  const store = async (bytes: Buffer): Promise<Range> => spool.append(await compress(bytes, { level: 1 }));
  const flush = async (): Promise<void> => {
    if (batch.sizeBytes > 0) ranges.push(await store(Buffer.concat(batch.parts)));
    batch = { parts: [], sizeBytes: 0 };
  };
  const write = async (bytes: Uint8Array): Promise<void> => {
    batch.parts.push(bytes);
    batch.sizeBytes += bytes.length;
    if (batch.sizeBytes >= batchBytes) await flush();
  };
  return {
    async add(given) {
      const entry = keepServed(given, leaveOut);
      if (entry === undefined) return;
      check(entry);
      const extents: { at: number; lengthBytes: number }[] = [];
      if (entry.sizeBytes <= batchBytes) {
        const parts = [];
        for await (const part of withoutHoles(entry, extents)) parts.push(part);
        await write(Buffer.concat([formatHeaders(entry, extents), ...parts]));
      } else {
        await flush();
        const place = ranges.length;
        for await (const part of withoutHoles(entry, extents)) await write(part);
        ranges.splice(place, 0, await store(formatHeaders(entry, extents)));
      }
      await write(tarPadding(extents.at(-1)?.lengthBytes ?? 0));
    },
    async end() {
      await write(tarEnd);
      await flush();
      return ranges;
    },
  };
}

/** Drops device nodes and trusted attributes, which a user namespace's root cannot create. Those in /dev are dropped silently. */
function keepServed(entry: Entry, leaveOut: ReportSkippedItem): Entry | undefined {
  const { name, type, isWhiteout, records } = entry;
  if ((type === 'char' || type === 'block') && !isWhiteout) {
    if (!name.startsWith('dev/')) leaveOut('device nodes', `/${printableEntryName(name)}`);
    return undefined;
  }
  if (records.size === 0) return entry;
  const kept = new Map([...records].filter(([key]) => !key.startsWith('SCHILY.xattr.trusted.')));
  if (kept.size < records.size) leaveOut('attributes trusted.*', `of /${printableEntryName(name)}`);
  return withAclsAsAttributes({ ...entry, records: kept }, findId, (rule) =>
    leaveOut(
      'ACL entries for names that this host does not know',
      `${printableEntryName(rule)} of /${printableEntryName(name)}`,
    ),
  );
}

const ids = new Map<string, ReadonlyMap<string, number>>();

/** Resolves names with this host's databases, as tar would. */
const findId: FindId = (kind, name) => {
  if (!ids.has(kind)) {
    const lines = readFileSync(kind === 'user' ? '/etc/passwd' : '/etc/group', 'latin1').split('\n');
    const rows = lines.map((line) => line.split(':'));
    ids.set(kind, new Map(rows.map(([known = '', , id]) => [known, Number(id)])));
  }
  return ids.get(kind)?.get(name);
};
