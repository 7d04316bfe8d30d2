import assert from 'node:assert/strict';
import { apiError } from '../../../../src/api/api-error.ts';
import { replicaModeLabel } from '../../../../src/api/link/replica.ts';
import { findStartObstacle } from '../../../../src/hostagent/instance/start/start-obstacle.ts';
import type { ClusterApi } from '../../../../src/runtime/cluster-api.ts';
import { buildInstance } from '../../../support/build-objects.ts';
import { FakeClock } from '../../../support/fake-clock.ts';

describe('hostagent/instance/start/start-obstacle: what the API says of the namespace', () => {
  const stored = { ...buildInstance('web'), status: { member: 'a' } };
  const findHeirObstacle = () => Promise.resolve(undefined);
  const find = (namespace: () => Promise<object>) => {
    const get = ({ kind }: { readonly kind: string }) =>
      kind === 'Namespace' ? namespace() : Promise.resolve(stored);
    const clusterApi = { get } as unknown as ClusterApi; // it only reads
    const guard = { list: () => new Map(), nowMs: () => 0 };
    const deps = { clock: new FakeClock(), clusterApi, guard, memberName: 'a', findHeirObstacle };
    return findStartObstacle(deps, stored, { isRestart: false }, new AbortController().signal);
  };
  const inMode = (mode: string) => () =>
    Promise.resolve({ metadata: { name: 'default', labels: { [replicaModeLabel]: mode } } });

  it('starts no instance in a standby namespace, even if the cache is stale', async () => {
    assert.equal((await find(inMode('standby')))?.reason, 'Held');
    assert.equal(await find(inMode('leader')), undefined);
  });

  it('does not assume that a start is allowed while the API is unreachable', async () => {
    await assert.rejects(
      find(() => Promise.reject(apiError('ServiceUnavailable', 'no leader'))),
      /no leader/,
    );
  });

  it('allows the start if the RBAC roles of an earlier release forbid reading the namespace', async () => {
    assert.equal(await find(() => Promise.reject(apiError('Forbidden', 'no namespaces'))), undefined);
  });
});
