import { receiverTagOf } from '../transfer/volume-transfer.ts';
import { temporaryEntryPrefix, imagePrefix } from '../content/tree-entries.ts';
import type { PoolRef } from '../driver.ts';

/** Names a draft: the temporary disk in which this member builds a volume or image. Other members leave it alone. */
export function nameTemporaryDisk({ member = '' }: PoolRef, subject: string): string {
  return `${temporaryEntryPrefix}${receiverTagOf(member)}-${subject}`;
}

/** A second draft, in which an image is unpacked before its disk is copied to a raw one. */
export function nameUnpackScratchDisk(pool: PoolRef, subject: string): string {
  return nameTemporaryDisk(pool, `${subject}${subject.startsWith(imagePrefix) ? '.' : '@'}scratch`);
}

/** Names a successor: a finished disk that is about to replace the volume. No backend can swap two names atomically. */
export function nameReplacementDisk(volume: string): string {
  return `.next-${volume}`;
}

/** Returns the volume or image that a disk belongs to. */
export function volumeOrImageOfDisk(name: string): string {
  const plain = name.replace(/^\.(new-[0-9a-f]+|next|in|out)-/, '');
  return plain.replace(plain.startsWith(imagePrefix) ? /\.scratch$/ : /@.*/, '');
}
