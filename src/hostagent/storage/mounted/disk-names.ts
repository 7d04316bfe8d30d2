import { tagReceiver } from '../../transfer/volume-transfer.ts';
import { draftPrefix, imagePrefix } from '../content/tree-entries.ts';
import type { PoolRef } from '../driver.ts';

/** Names a draft: the temporary disk in which this member builds a volume or image. Other members leave it alone. */
export function nameDraft({ member = '' }: PoolRef, subject: string): string {
  return `${draftPrefix}${tagReceiver(member)}-${subject}`;
}

/** A second draft, in which an image is unpacked before its disk is copied to a raw one. */
export function nameScratch(pool: PoolRef, subject: string): string {
  return nameDraft(pool, `${subject}${subject.startsWith(imagePrefix) ? '.' : '@'}scratch`);
}

/** Names a successor: a finished disk that is about to replace the volume. No backend can swap two names atomically. */
export function nameSuccessor(volume: string): string {
  return `.next-${volume}`;
}

/** Returns the volume or image that a disk belongs to. */
export function subjectOf(name: string): string {
  const plain = name.replace(/^\.(new-[0-9a-f]+|next|in|out)-/, '');
  return plain.replace(plain.startsWith(imagePrefix) ? /\.scratch$/ : /@.*/, '');
}
