import { isKeptExpired } from '../declared/expired.ts';
import type { Image } from '../generated/image.ts';

/** Ends the message of an import or update whose download was unusable. */
export const permanentFailureNote =
  'this failure is permanent: the image is downloaded again only when its source changes';

/** The member that gets the image from its source; undefined until one is chosen. */
export function importingMemberOf(image: Image): string | undefined {
  return isKeptExpired(image) ? undefined : (image.spec.source.member ?? image.status?.importer);
}

/** The members that have a complete copy. */
export function membersWithImage({ status }: Image): readonly string[] {
  return (status?.members ?? []).filter(({ state }) => state === 'Ready').map(({ name }) => name);
}

/** Returns the image's source as a user would type it. */
export function formatImageSource({ spec: { source } }: Pick<Image, 'spec'>): string {
  const { file, url, snapshot, remote = '', alias = '' } = source;
  return file ?? url ?? snapshot ?? `${remote}:${alias}`;
}

/** Whether a refresh from the remote was requested and has not been done yet. */
export function isRefreshWanted({ spec, status }: Image): boolean {
  return spec.refresh !== undefined && spec.refresh !== status?.refreshed;
}
