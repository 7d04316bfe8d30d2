import { expandWithExistingProfiles } from '../../api/instance/expand-instance.ts';
import { findRootDisk } from '../../api/instance/root-disk.ts';
import { keyInNamespaceOf } from '../../api/resource.ts';
import type { AgentInformers } from '../shared/informers.ts';

interface DiskCaches {
  readonly instances: Pick<AgentInformers['instances'], 'list'>;
  readonly volumes: Pick<AgentInformers['volumes'], 'list'>;
  readonly profiles: Pick<AgentInformers['profiles'], 'get'>;
}

/** Returns the pools whose trash would get a disk if one of this member's instances or volumes were deleted. */
export function listPoolsWithDisks({ instances, profiles, volumes }: DiskCaches): ReadonlySet<string> {
  const ofInstances = instances.list().flatMap((one) => {
    const { devices } = expandWithExistingProfiles(one, (name) => profiles.get(keyInNamespaceOf(one, name)));
    return findRootDisk(devices)?.pool ?? [];
  });
  return new Set([...ofInstances, ...volumes.list().map(({ spec }) => spec.pool)]);
}
