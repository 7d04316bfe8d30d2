import type { Instance } from '../generated/instance.ts';
import type { Network } from '../generated/network.ts';
import type { Profile } from '../generated/profile.ts';
import { expandWithExistingProfiles } from '../instance/expand-instance.ts';

/** Returns two NICs that a change puts on one bridge and VLAN, where both would have the instance's name in its DNS. */
export function findNewDuplicateNics(
  change: readonly [before: Instance, after: Instance],
  profiles: readonly Profile[],
  networks: readonly Network[],
): readonly string[] | undefined {
  const hasNames = (name: string): boolean =>
    networks.some(
      ({ metadata, spec }) => metadata.name === name && spec.type === 'bridge' && spec.dns?.mode !== 'none',
    );
  const [before, after] = change.map((instance) => {
    const { devices } = expandWithExistingProfiles(instance, (name) =>
      profiles.find(({ metadata }) => metadata.name === name),
    );
    const nics = [...devices].flatMap(([name, { nic }]) =>
      nic && hasNames(nic.network) ? { name, link: `${nic.network} ${nic.vlan ?? 0}` } : [],
    );
    return Map.groupBy(nics, ({ link }) => link);
  });
  const [, twins] =
    [...(after ?? [])].find(([link, nics]) => nics.length > Math.max(1, before?.get(link)?.length ?? 0)) ??
    [];
  return twins?.map(({ name }) => name);
}
