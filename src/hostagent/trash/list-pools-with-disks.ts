import { expandWithExistingProfiles } from '../../api/instance/expand-instance.ts';
import { findRootDisk } from '../../api/instance/root-disk.ts';
import { keyInNamespaceOf, keyOf } from '../../api/resource.ts';
import { listWrittenVolumes } from '../../api/storage/volume-writers.ts';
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

/** Returns the pools that this member's running instances write to. */
export function listPoolsInUse(caches: DiskCaches): ReadonlySet<string> {
  const { instances, profiles, volumes } = caches;
  const running = instances.list().filter(({ status }) => status?.pid !== undefined);
  const attached = new Set(
    running.flatMap((one) =>
      listWrittenVolumes(one.spec, (name) => profiles.get(keyInNamespaceOf(one, name))).map((name) =>
        keyInNamespaceOf(one, name),
      ),
    ),
  );
  return listPoolsWithDisks({
    profiles,
    instances: { list: () => running },
    volumes: { list: () => volumes.list().filter((one) => attached.has(keyOf(one))) },
  });
}
