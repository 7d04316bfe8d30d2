import { open, type FileHandle } from 'node:fs/promises';
import { Readable } from 'node:stream';
import { formatTarHeader, readTarHeader, tarBlockBytes, tarEnd, tarPadding } from '../../base/tar/header.ts';

/** Writes a tar archive to a file. An entry's size need not be known in advance. */
export interface ArchiveWriter {
  add(name: string, content: AsyncIterable<Buffer>): Promise<void>;
  end(): Promise<void>;
}

export function writeArchive(file: FileHandle, nowMs: number): ArchiveWriter {
  let position = 0;
  const put = async (bytes: Uint8Array, at: number): Promise<void> => {
    for (let written = 0; written < bytes.length;) {
      written += (await file.write(bytes, written, bytes.length - written, at + written)).bytesWritten;
    }
  };
  return {
    async add(name, content) {
      const start = position;
      position += tarBlockBytes;
      for await (const chunk of content) {
        await put(chunk, position);
        position += chunk.length;
      }
      const sizeBytes = position - start - tarBlockBytes;
      const padding = tarPadding(sizeBytes);
      await put(padding, position);
      position += padding.length;
      await put(formatTarHeader({ name, sizeBytes }, nowMs), start);
    },
    async end() {
      await put(tarEnd, position);
      await file.sync();
    },
  };
}

export interface ArchiveReader extends AsyncDisposable {
  readonly names: readonly string[];
  /** Fails when there is no such entry. */
  read(name: string): AsyncIterable<Buffer>;
}

/** Reads where everything is, and nothing else of it. Fails with a sentence where the file is cut off or no archive. */
export async function openArchive(path: string): Promise<ArchiveReader> {
  const file = await open(path);
  const places = new Map<string, { readonly start: number; readonly sizeBytes: number }>();
  try {
    const { size } = await file.stat();
    for (let position = 0; ;) {
      const header = Buffer.alloc(tarBlockBytes);
      const { bytesRead } = await file.read(header, 0, tarBlockBytes, position);
      if (bytesRead < tarBlockBytes) throw new Error(`${path} is truncated`);
      const entry = readTarHeader(header);
      if (entry === undefined) break;
      const start = position + tarBlockBytes;
      places.set(entry.name, { start, sizeBytes: entry.sizeBytes });
      position = start + entry.sizeBytes + tarPadding(entry.sizeBytes).length;
      if (position > size) throw new Error(`${path} is truncated`);
    }
  } catch (error) {
    await file.close();
    throw error;
  }
  return {
    names: [...places.keys()],
    read(name) {
      const place = places.get(name);
      if (place === undefined) throw new Error(`${path} has no entry "${name}"`);
      if (place.sizeBytes === 0) return Readable.from([]);
      const end = place.start + place.sizeBytes - 1;
      return file.createReadStream({ start: place.start, end, autoClose: false }) as AsyncIterable<Buffer>;
    },
    [Symbol.asyncDispose]: () => file.close(),
  };
}
