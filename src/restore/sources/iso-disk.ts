import { createByteReader, readSome } from '../../base/tar/byte-reader.ts';
import { tarEnd } from '../../base/tar/header.ts';
import { packTexts, streamFile } from '../../base/tar/plain-files.ts';

/** The offset of the ISO 9660 or UDF signature. */
const signatureAt = 0x8001;

export const isoMetadata = packTexts([['metadata.yaml', 'architecture: x86_64\n']], 0);

/** Yields the disk of a volume that holds this ISO image. */
export async function* wrapIso(content: AsyncIterable<Buffer>, sizeBytes: number): AsyncGenerator<Buffer> {
  const reader = createByteReader(content[Symbol.asyncIterator]());
  const signature = (await reader.peek(signatureAt + 5)).toString('latin1', signatureAt);
  if (!['CD001', 'BEA01'].includes(signature)) throw new Error('it is not an ISO image');
  yield isoMetadata;
  yield* streamFile({ name: 'root.img', sizeBytes }, readSome(reader), 0);
  yield tarEnd;
}
