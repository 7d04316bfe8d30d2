import { listWritableVolumes } from '../../../src/api/capture/with-volumes.ts';
import type { Instance } from '../../../src/api/generated/instance.ts';
import { instances } from '../../../src/api/generated/resources.ts';
import { expandWithExistingProfiles } from '../../../src/api/instance/expand-instance.ts';
import type { KubernetesObject } from '../../../src/api/meta.ts';
import { profilesInNamespaceOf } from '../../api/relations.ts';
import type { Prompt } from '../../widgets/ask.tsx';

const rootOnly = 'Root disk only';
const allDisks = 'Root disk and volumes';

/** Offers the choice of `--without-volumes`, for an instance that has writable volumes. */
export function promptForVolumes(source: KubernetesObject, isChosen = true): readonly Prompt<'disks'>[] {
  if (source.kind !== instances.kind) return [];
  const instance = source as Instance; // checked above
  const volumes = listWritableVolumes(
    expandWithExistingProfiles(instance, profilesInNamespaceOf(instance)).devices,
  );
  if (volumes.length === 0 && isChosen) return [];
  return [
    {
      name: 'disks',
      label: 'Disks',
      hint: `Volumes: ${volumes.join(', ') || 'none'}. A database needs all its disks from the same instant.`,
      choices: [allDisks, rootOnly],
      initial: isChosen ? allDisks : rootOnly,
    },
  ];
}

/** Undefined leaves the choice to the API, which includes the volumes that only the instance writes. */
export function readWithVolumes(disks: string | undefined): false | undefined {
  return disks === rootOnly ? false : undefined;
}
