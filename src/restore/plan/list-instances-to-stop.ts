import type { Instance } from '../../api/generated/instance.ts';
import { instances, profiles } from '../../api/generated/resources.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import { findObject, selectKind } from '../kinds.ts';
import { type GetProfile, listVolumeNames } from './adapt-spec.ts';
import type { PlannedDisk, RestorePlan } from './restore-plan.ts';

/**
 * Returns the instances that must not run while the disks are overwritten: the owners of the root disks, and the
 * instances that use the volumes.
 */
export function listInstancesToStop(
  present: readonly KubernetesObject[],
  plan: Pick<RestorePlan, 'instances' | 'volumes'>,
): readonly Instance[] {
  const [roots, volumes] = [plan.instances, plan.volumes].map(
    (disks: readonly PlannedDisk[]) =>
      new Set(disks.flatMap(({ existing }) => existing?.metadata.name ?? [])),
  );
  const getProfile: GetProfile = (name) => findObject(present, profiles, name);
  return selectKind(present, instances).filter(
    ({ metadata, spec }) =>
      roots?.has(metadata.name) === true ||
      listVolumeNames(spec, getProfile).some((name) => volumes?.has(name)),
  );
}
