import { createReadStream } from 'node:fs';
import { pipeline } from 'node:stream';
import { createGunzip } from 'node:zlib';
import { createByteReader } from '../../base/tar/byte-reader.ts';
import { readEntries } from '../../base/tar/read-entries.ts';

/** Only the lists of subvolumes and file flags can precede the metadata. */
const leadingEntries = 3;

/** Whether the file is one tarball with an image's metadata, as `muster publish` creates it. False if it cannot be read. */
export async function isUnifiedImage(file: string): Promise<boolean> {
  const archive = pipeline(createReadStream(file), createGunzip(), () => undefined);
  try {
    let count = 0;
    for await (const { name } of readEntries(createByteReader(archive[Symbol.asyncIterator]()))) {
      if (name === 'metadata.yaml') return true;
      if (++count === leadingEntries) break;
    }
    return false;
  } catch {
    return false;
  } finally {
    archive.destroy();
  }
}
