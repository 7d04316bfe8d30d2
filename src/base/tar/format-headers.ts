import { entryTypes, type Entry } from './entry.ts';
import { formatTarHeader, tarPadding } from './header.ts';
import { formatPax } from './pax.ts';
import type { Extent } from './read-extents.ts';

/** Returns the pax headers that precede the bytes of these extents. A sparse file uses GNU tar's sparse format 1.0. */
export function formatHeaders(entry: Entry, extents: readonly Extent[]): Buffer {
  const dataBytes = extents.reduce((sum, { lengthBytes }) => sum + lengthBytes, 0);
  const isSparse = dataBytes < entry.sizeBytes;
  const map = isSparse ? formatMap(entry, extents) : Buffer.alloc(0);
  const name = `./${entry.name}`;
  const target = entry.type === 'link' ? `./${entry.target}` : entry.target;
  const records = [...entry.records];
  /** Returns the value for a numeric header field. If it does not fit, adds a pax record for it and returns 0. */
  const fit = (key: string, value: string, digits: number): number => {
    if (/^\d+$/.test(value) && Number(value) < 8 ** digits) return Number(value);
    records.push([key, value]);
    return 0;
  };
  const owner = {
    mode: entry.mode,
    uid: fit('uid', String(entry.uid), 7),
    gid: fit('gid', String(entry.gid), 7),
  };
  const header = formatTarHeader(
    { name, target, type: entryTypes[entry.type], sizeBytes: map.length + dataBytes, ...owner },
    1_000 * fit('mtime', entry.mtime, 11),
  );
  if (target.length > 100) records.push(['linkpath', target]);
  if (isSparse) {
    const sparse = { major: '1', minor: '0', name, realsize: String(entry.sizeBytes) };
    for (const [key, value] of Object.entries(sparse)) records.push([`GNU.sparse.${key}`, value]);
  } else if (name.length > 100) records.push(['path', name]);
  return Buffer.concat([formatPax(records), header, map]);
}

/** An empty extent at the end gives the file its length. */
function formatMap({ sizeBytes }: Entry, extents: readonly Extent[]): Buffer {
  const lines = extents.map(({ at, lengthBytes }) => `${at}\n${lengthBytes}\n`);
  const text = `${extents.length + 1}\n${lines.join('')}${sizeBytes}\n0\n`;
  return Buffer.concat([Buffer.from(text), tarPadding(text.length)]);
}
