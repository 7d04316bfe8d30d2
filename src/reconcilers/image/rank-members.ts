import type { Image } from '../../api/generated/image.ts';
import { sha256Hex } from '../../base/sha256-hex.ts';

/** Sorts the members in a different order for each image, so that the copies spread over the members. */
export function rankMembers(
  { metadata: { uid, name } }: Image,
  members: readonly string[],
): readonly string[] {
  const weights = new Map(members.map((member) => [member, sha256Hex(`${uid ?? name}\n${member}`)]));
  const weightOf = (member: string): string => weights.get(member) ?? '';
  return members.toSorted((a, b) => (weightOf(a) < weightOf(b) ? -1 : 1));
}
