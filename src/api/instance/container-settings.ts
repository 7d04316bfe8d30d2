import type { InstanceSpec } from '../generated/instance.ts';

/** The settings that only a container has, by their part of the spec. */
const containerFields = {
  resources: ['processes', 'softMemory', 'swap'],
  security: ['nesting', 'privileged', 'idmapSize', 'interceptMknod', 'interceptSetxattr', 'guestSocket'],
  linux: ['kernelModules', 'sysctl'],
  raw: ['idmap', 'lxc'],
} as const;

type Part = keyof typeof containerFields;
type Settings = Pick<InstanceSpec, Part>;

const parts = Object.keys(containerFields) as Part[]; // the keys of the literal above

/** Returns the paths of the container-only settings that are set and not false, such as `security.nesting`. */
export function listContainerSettings(settings: Settings): readonly string[] {
  return parts.flatMap((part) =>
    containerFields[part]
      .filter((field) => (Reflect.get(settings[part] ?? {}, field) ?? false) !== false)
      .map((field) => `${part}.${field}`),
  );
}

/** A VM ignores these settings in a profile, as in LXD, so that it can share the profile with containers. */
export function withoutContainerSettings<T extends Settings>(settings: T): T {
  const kept = { ...settings };
  for (const part of parts) {
    const fields: readonly string[] = containerFields[part];
    const others = Object.entries(settings[part] ?? {}).filter(([field]) => !fields.includes(field));
    if (others.length > 0) kept[part] = Object.fromEntries(others);
    else Reflect.deleteProperty(kept, part);
  }
  return kept;
}
