import { tagReceiver } from '../../transfer/volume-transfer.ts';
import { draftPrefix, imagePrefix } from '../content/tree-entries.ts';
import type { PoolRef } from '../driver.ts';

/** What this member is making for a volume or an image. Others who share the pool leave it alone. */
export function nameDraft({ member = '' }: PoolRef, subject: string): string {
  return `${draftPrefix}${tagReceiver(member)}-${subject}`;
}

/** A second draft, in which an image is unpacked before its disk is copied to a raw one. */
export function nameScratch(pool: PoolRef, subject: string): string {
  return nameDraft(pool, `${subject}${subject.startsWith(imagePrefix) ? '.' : '@'}scratch`);
}

/** It is whole and counts as the volume, whose name it has yet to take: no backend exchanges two names in one step. */
export function nameSuccessor(volume: string): string {
  return `.next-${volume}`;
}

/** The volume or image that a disk goes with. */
export function subjectOf(name: string): string {
  const plain = name.replace(/^\.(new-[0-9a-f]+|next|in|out)-/, '');
  return plain.replace(plain.startsWith(imagePrefix) ? /\.scratch$/ : /@.*/, '');
}
