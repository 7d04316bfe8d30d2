import { isApplication } from '../../lxd/translate-instance.ts';
import { formatSourceDiskName, type AdoptionGroup } from './choose-groups.ts';
import { chooseCopyMethod } from './find-source-disk-path.ts';
import type { Adoption } from './open-adoption.ts';
import { listHostWideSysctls } from './plan-host-access.ts';
import type { PlannedInstance, PlannedVolume } from './plan.ts';
import { defaultProject } from './read-inventory.ts';

type Sides = Pick<Adoption, 'here' | 'inventory'>;

/** Returns why a group cannot be adopted, even if losses are accepted. */
export function findAdoptionBlocker(sides: Sides, group: AdoptionGroup): string | undefined {
  const found = [
    ...group.instances.map(evaluateInstance),
    ...group.volumes.map((one) => evaluateVolume(sides, one, group)),
  ];
  return found.find((one) => one !== undefined);
}

function evaluateInstance(instance: PlannedInstance): string | undefined {
  if (instance.original.ephemeral === true)
    return `${formatSourceDiskName(instance)} is ephemeral, and a stop would delete it; change that with "lxc config edit"`;
  const [sysctl] = listHostWideSysctls(instance);
  if (sysctl !== undefined)
    return `${formatSourceDiskName(instance)} is unprivileged and has linux.sysctl.${sysctl}, which Muster would set for the whole host; unset it in the source first`;
  return isApplication(instance.original)
    ? `${formatSourceDiskName(instance)} runs an OCI image; detach its volumes, adopt them with --all, and run the image again with "muster launch"`
    : undefined;
}

function evaluateVolume(
  sides: Sides,
  volume: PlannedVolume,
  { instances }: AdoptionGroup,
): string | undefined {
  // Refuse if a user of the volume is not adopted with it, as from another project: it would keep writing to the original.
  const known = instances.map(({ project, original }) => `${project}/${original.name}`);
  const stranger = listUsers(volume).find((user) => !known.includes(user));
  if (stranger !== undefined)
    return `volume ${formatSourceDiskName(volume)} is used by ${stranger} in a way that Muster does not support; detach it in the source first`;
  return volume.original.content_type === 'iso' && chooseCopyMethod(sides, volume) === 'export'
    ? `volume ${formatSourceDiskName(volume)} is an ISO image, which cannot be exported; detach it, and import its file with "muster volume import"`
    : undefined;
}

function listUsers({ original }: PlannedVolume): readonly string[] {
  return (original.used_by ?? []).flatMap((path) => {
    const { pathname, searchParams } = new URL(path, 'https://old');
    const [, name] = /^\/1\.0\/instances\/([^/]+)$/.exec(pathname) ?? [];
    return name === undefined
      ? []
      : `${searchParams.get('project') ?? defaultProject}/${decodeURIComponent(name)}`;
  });
}
