import { formatTruncatedList } from '../../base/format-truncated-list.ts';
import type { MapFieldReader } from '../../documents/fields.ts';
import { readRestartPolicy } from './read-lifecycle.ts';

/** Describes where Muster differs from a default of Compose, which applies although the file does not mention it. */
export function describeDifferentDefaults(
  services: ReadonlyMap<string, MapFieldReader>,
  {
    oneShots,
    newVolumes,
  }: { readonly oneShots: ReadonlySet<string>; readonly newVolumes: readonly string[] },
): readonly string[] {
  const restarted = [...services]
    .filter(([name, service]) => !oneShots.has(name) && readRestartPolicy(service) === '')
    .map(([name]) => name);
  return [
    restarted.length > 0 &&
      `Without "restart", a service is restarted whenever it exits, unlike in Compose: ${formatTruncatedList(restarted)}. Write restart: "no" for one that runs once.`,
    newVolumes.length > 0 &&
      `A new volume does not get the image's files at its path, unlike in Compose: ${formatTruncatedList(newVolumes)}.`,
  ].filter((line) => line !== false);
}
