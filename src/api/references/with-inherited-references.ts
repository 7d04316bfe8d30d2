import { instanceProfiles } from '../defaults.ts';
import type { Instance, InstanceDevice } from '../generated/instance.ts';

/** Returns the instance with the references that it has without naming them: the default profile, and its profiles' devices. */
export function withInheritedReferences(
  instance: Instance,
  devices: ReadonlyMap<string, InstanceDevice>,
): Instance {
  const profiles = [...instanceProfiles(instance.spec)];
  return { ...instance, spec: { ...instance.spec, profiles, devices: Object.fromEntries(devices) } };
}
