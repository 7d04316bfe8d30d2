import assert from 'node:assert/strict';

import type { TestCluster } from '../cluster.ts';
import { listInstances, readContainers } from '../workloads/instances.ts';

/** Of each instance its member, or `stopped on` it: as the API says, checked against what runs on the hosts. */
export async function readWhereabouts(cluster: TestCluster, asked = 1): Promise<Record<string, string>> {
  const told = (await listInstances(cluster, asked)).map(
    ({ metadata, status: { member = '', state } = {} }) =>
      [metadata.name, state === 'Running' ? member : `${state?.toLowerCase() ?? ''} on ${member}`] as const,
  );
  for (const member of await cluster.lab.listMembers()) {
    const expected = told.filter(([, place]) => place === member.name).map(([name]) => `default_${name}`);
    assert.deepEqual(
      Object.keys(await readContainers(member)).toSorted(),
      expected.toSorted(),
      `on ${member.name}`,
    );
  }
  return Object.fromEntries(told);
}
