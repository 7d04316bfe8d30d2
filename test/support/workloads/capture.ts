import assert from 'node:assert/strict';
import { instances, profiles, storageVolumes } from '../../../src/api/generated/resources.ts';
import type { Snapshot } from '../../../src/api/generated/snapshot.ts';
import { captureGroup } from '../../../src/backup/capture/capture-group.ts';
import { groupSubjects } from '../../../src/backup/capture/group-subjects.ts';
import { listItemsToBackUp } from '../../../src/backup/list-items-to-back-up.ts';
import { systemClock } from '../../../src/base/clock.ts';
import type { ApiEndpoint } from '../../../src/runtime/api-connection.ts';
import type { ClusterApi } from '../../../src/runtime/cluster-api.ts';
import type { TestCluster } from '../cluster.ts';

/** Captures the group of an instance as a backup does, and returns the results by the names of its subjects. */
export async function captureInstance(
  cluster: TestCluster,
  name: string,
  override: (real: ClusterApi) => Partial<ClusterApi> = () => ({}),
): Promise<Record<string, Error | Snapshot | undefined>> {
  const objects = {
    instances: await cluster.list(instances),
    volumes: await cluster.list(storageVolumes),
    profiles: await cluster.list(profiles),
  };
  const group = groupSubjects(listItemsToBackUp({ ...objects, images: [] }), objects).find((subjects) =>
    subjects.some((subject) => subject.name === name),
  );
  assert(group !== undefined, `${name} is in no group`);
  await using real = cluster.openApi(1);
  const clusterApi = { ...real, ...override(real) };
  const findEndpoint = () => ({}) as ApiEndpoint; // a capture only asks whether there is one
  const { signal } = new AbortController();
  const results = await captureGroup({ clusterApi, clock: systemClock, findEndpoint }, group, 'test', signal);
  return Object.fromEntries(group.map((subject) => [subject.name, results.get(subject.uid)]));
}

export function assertTaken(result: Error | Snapshot | undefined): Snapshot {
  if (result instanceof Error) throw result;
  assert(result !== undefined);
  return result;
}
