import { tagReceiver } from '../../transfer/volume-transfer.ts';
import { draftPrefix, imagePrefix } from '../content/tree-entries.ts';
import type { PoolRef } from '../driver.ts';

/** The name of this member's draft for a volume or an image. Other members of a shared pool leave it alone. */
export function nameDraft({ member = '' }: PoolRef, subject: string): string {
  return `${draftPrefix}${tagReceiver(member)}-${subject}`;
}

/** A second draft, in which an image is unpacked before its disk is copied to a raw one. */
export function nameScratch(pool: PoolRef, subject: string): string {
  return nameDraft(pool, `${subject}${subject.startsWith(imagePrefix) ? '.' : '@'}scratch`);
}

/** A successor is complete and counts as the volume, but does not have its name yet: no backend swaps two names atomically. */
export function nameSuccessor(volume: string): string {
  return `.next-${volume}`;
}

/** Returns the volume or image that a disk belongs to. */
export function subjectOf(name: string): string {
  const plain = name.replace(/^\.(new-[0-9a-f]+|next|in|out)-/, '');
  return plain.replace(plain.startsWith(imagePrefix) ? /\.scratch$/ : /@.*/, '');
}
