import { UsageError } from '../../base/usage-error.ts';
import type { Disk, Plan, PlannedInstance, PlannedVolume } from './plan.ts';
import { defaultProject, type SourceServer } from './read-inventory.ts';

/** Instances and volumes that are adopted together, because a volume cannot be written on both sides. */
export interface AdoptionGroup {
  readonly instances: readonly PlannedInstance[];
  readonly volumes: readonly PlannedVolume[];
}

/** Returns the name in the source: `web`, or `shop/web` in a project. */
export function formatSourceDiskName({ project, original }: Disk): string {
  return project === defaultProject ? original.name : `${project}/${original.name}`;
}

export function describeGroup({ instances, volumes }: AdoptionGroup): string {
  return instances.length > 0
    ? instances.map(formatSourceDiskName).join(', ')
    : `volume ${volumes.map(formatSourceDiskName).join(', ')}`;
}

export function listDisks({ instances, volumes }: AdoptionGroup): readonly Disk[] {
  return [...volumes, ...instances];
}

/** With `host`, only objects on that member of the source can be chosen. Without names, all of them are. */
export function chooseGroups(
  plan: Plan,
  names: readonly string[],
  host: SourceServer | undefined,
): readonly AdoptionGroup[] {
  const isHere = ({ original: { location = '' } }: Disk): boolean =>
    host?.isClustered !== true || ['', 'none', host.name].includes(location);
  const groups = formGroups(plan);
  // Without names, choose the groups on this host. A volume in a shared pool has no location, and counts as here.
  if (names.length === 0)
    return groups.filter(({ instances, volumes }) =>
      (instances.length > 0 ? instances : volumes).every(isHere),
    );
  const named = new Set(names.map((name) => name.replace(new RegExp(`^${defaultProject}/`), '')));
  const known = plan.instances.map(formatSourceDiskName);
  const unknown = [...named].find((name) => !known.includes(name));
  if (unknown !== undefined)
    throw new UsageError(`the source has no instance "${unknown}"; it has: ${known.join(', ') || 'none'}`);
  const chosen = groups.filter(({ instances }) =>
    instances.some((one) => named.has(formatSourceDiskName(one))),
  );
  const partial = chosen.find(
    ({ instances }) => !instances.every((one) => named.has(formatSourceDiskName(one))),
  );
  if (partial !== undefined)
    throw new UsageError(
      `${describeGroup(partial)} share volume ${partial.volumes.map(formatSourceDiskName).join(', ')}, and must be adopted together; name them all`,
    );
  return chosen.map((group) => requireHere(group, isHere));
}

function requireHere(group: AdoptionGroup, isHere: (disk: Disk) => boolean): AdoptionGroup {
  const elsewhere = listDisks(group).find((disk) => !isHere(disk));
  if (elsewhere === undefined) return group;
  throw new UsageError(
    `${formatSourceDiskName(elsewhere)} is on ${elsewhere.original.location ?? ''}; run this command there, or move it here first`,
  );
}

function formGroups({ instances, volumes }: Plan): readonly AdoptionGroup[] {
  const usersOf = new Map(volumes.map((volume) => [volume, [] as PlannedInstance[]]));
  for (const instance of instances)
    for (const volume of instance.volumes) usersOf.get(volume)?.push(instance);
  const left = new Set(instances);
  const groups: AdoptionGroup[] = [];
  for (const first of left) {
    const together = new Set([first]);
    const used = new Set<PlannedVolume>();
    for (const one of together) {
      left.delete(one);
      const fresh = one.volumes.filter((volume) => !used.has(volume));
      for (const volume of fresh) used.add(volume);
      for (const user of fresh.flatMap((volume) => usersOf.get(volume) ?? [])) together.add(user);
    }
    groups.push({ instances: [...together], volumes: [...used] });
  }
  const unused = volumes.filter((volume) => usersOf.get(volume)?.length === 0);
  return [...groups, ...unused.map((volume) => ({ instances: [], volumes: [volume] }))];
}
