import assert from 'node:assert/strict';
import { findCondition } from '../../../src/api/conditions.ts';
import type { Cluster } from '../../../src/api/generated/cluster.ts';
import { clusters } from '../../../src/api/generated/resources.ts';
import { clusterName } from '../../../src/api/names.ts';
import type { TestCluster } from '../cluster.ts';
import { eventually } from '../eventually.ts';

const { signal } = new AbortController();

/** A merge patch of `spec.acme`. */
export async function changeAcme(cluster: TestCluster, acme: object | null, member = 1): Promise<void> {
  await using api = cluster.openApi(member);
  await api.mergePatch(clusters, { name: clusterName }, { spec: { acme } }, {}, signal);
}

/** Until the Cluster's condition, as `reason: message`, is so. */
export function waitForAcme(cluster: TestCluster, want: RegExp, member = 1): Promise<Cluster> {
  return eventually(`certificate that is ${want.source}`, 60_000, async () => {
    const found = await cluster.get(clusters, clusterName, { member });
    const said = findCondition(found.status, 'ACMECertificateIssued');
    assert.match(`${said?.reason}: ${said?.message}`, want);
    return found;
  });
}
