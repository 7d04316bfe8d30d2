import { formatTarHeader, tarEnd, tarPadding } from '../../base/tar/header.ts';

/** Where ISO 9660 and UDF name themselves. */
const signatureAt = 0x8001;
/** How much of its beginning `isIso` needs. */
export const isoHeadBytes = signatureAt + 5;

export function isIso(head: Uint8Array): boolean {
  return ['CD001', 'BEA01'].includes(new TextDecoder().decode(head.subarray(signatureAt, isoHeadBytes)));
}

const metadata = new TextEncoder().encode('architecture: x86_64\n');
const firstFile = [
  formatTarHeader({ name: 'metadata.yaml', sizeBytes: metadata.length }, 0),
  metadata,
  tarPadding(metadata.length),
  tarEnd,
];
export const isoMetadataBytes = firstFile.reduce((sum, { length }) => sum + length, 0);

/** With this around it an ISO image is the content of an Image, and gets to a member in the same way. */
export function wrapIso(sizeBytes: number) {
  return {
    before: [...firstFile, formatTarHeader({ name: 'root.img', sizeBytes }, 0)],
    after: [tarPadding(sizeBytes), tarEnd],
  };
}
