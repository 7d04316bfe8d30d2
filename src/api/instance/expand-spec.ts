import { instanceProfiles } from '../defaults.ts';
import type { Instance, InstanceSpec } from '../generated/instance.ts';
import type { Profile } from '../generated/profile.ts';
import { expandInstance } from './expand-instance.ts';

/** Returns the spec with its profiles applied, or undefined if one of them is not in `known`. */
export function expandSpec(instance: Instance, known: readonly Profile[]): InstanceSpec | undefined {
  const getProfile = (name: string): Profile | undefined =>
    known.find(
      ({ metadata }) => metadata.name === name && metadata.namespace === instance.metadata.namespace,
    );
  const expansion = expandInstance(instance, getProfile);
  if (expansion.kind === 'missing') return undefined;
  const { isMachine: _isMachine, devices, ...sections } = expansion.instance;
  const mixed = Object.entries(sections).filter(([, section]) => Object.keys(section ?? {}).length > 0);
  // For fields that are not merged key by key, the last layer that sets them wins.
  const inherited = instanceProfiles(instance.spec)
    .flatMap((name) => Object.entries(getProfile(name)?.spec ?? {}))
    .filter(([field]) => field !== 'description');
  return {
    ...Object.fromEntries(inherited),
    ...instance.spec,
    ...Object.fromEntries(mixed),
    devices: Object.fromEntries(devices),
  };
}
