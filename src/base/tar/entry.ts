import type { Extent } from './read-extents.ts';

/** Maps each entry type to its typeflag character in a tar header. */
export const entryTypes = {
  file: '0',
  link: '1',
  symlink: '2',
  char: '3',
  block: '4',
  directory: '5',
  fifo: '6',
} as const;

/** A tar entry. Names and attribute values hold one byte per character, so they need not be UTF-8. */
export interface Entry {
  /** The entry's path, without a leading "./" or a slash at either end. The root is "". */
  readonly name: string;
  readonly type: keyof typeof entryTypes;
  /** For a hard link, normalized like `name`. For a symbolic link, unchanged. */
  readonly target: string;
  readonly mode: number;
  readonly uid: number;
  readonly gid: number;
  /** The modification time in seconds, perhaps with a fraction. */
  readonly mtime: string;
  readonly isWhiteout: boolean;
  /** Other pax records: extended attributes and ACLs. */
  readonly records: ReadonlyMap<string, string>;
  /** The file's size, including the holes of a sparse file. */
  readonly sizeBytes: number;
  /** Where the stored bytes belong. Only an entry that was read from an archive has them. */
  readonly extents?: readonly Extent[];
  /** The extents, in order, with zeros between them. Readable until the next entry is requested. */
  readonly content: AsyncIterable<ContentChunk> | Iterable<ContentChunk>;
}

export interface ContentChunk {
  readonly at: number;
  readonly bytes: Buffer;
}

/** Builds the entry for a file that we add to an archive, and that was not an entry of the source archive. */
export function describeFile(name: string, sizeBytes: number, content: Entry['content']): Entry {
  const owner = { mode: 0o600, uid: 0, gid: 0, mtime: '0', records: new Map<string, string>() };
  return { name, type: 'file', target: '', isWhiteout: false, ...owner, sizeBytes, content };
}

/** Returns the name without control characters, so that it is safe to print to a terminal. */
export function printableEntryName(name: string): string {
  return printableText(Buffer.from(name.slice(0, 200), 'latin1').toString());
}

export function printableText(text: string): string {
  return text.replaceAll(/\p{C}/gu, '?');
}

/** Reads a small metadata file as text. */
export async function readText({ name, sizeBytes, content }: Entry, maxBytes: number): Promise<string> {
  if (sizeBytes > maxBytes) throw new Error(`${printableEntryName(name)} has more than ${maxBytes} bytes`);
  const whole = Buffer.alloc(sizeBytes);
  for await (const { at, bytes } of content) bytes.copy(whole, at);
  return whole.toString();
}
