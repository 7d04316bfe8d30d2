import { formatTruncatedList } from '../../base/format-truncated-list.ts';

/** Describes where Muster differs from a default of Compose, which applies although the file does not mention it. */
export function describeDifferentDefaults(newVolumes: readonly string[]): readonly string[] {
  if (newVolumes.length === 0) return [];
  return [
    `A new volume does not get the image's files at its path, unlike in Compose: ${formatTruncatedList(newVolumes)}.`,
  ];
}
