import assert from 'node:assert/strict';
import { setImmediate as nextTurn } from 'node:timers/promises';

import { systemClock as clock } from '../../../../src/base/clock.ts';
import { silentLogger as logger } from '../../../../src/base/logger.ts';
import { reconcileKubeconfig } from '../../../../src/membership/addresses/reconcile-kubeconfig.ts';

async function countEdits(...names: readonly string[]): Promise<number> {
  let edits = 0;
  const listed = names.map((name) => ({ metadata: { name }, spec: { address: `${name}.test:8443` } }));
  const subscribe = () => () => undefined;
  const deps = {
    kubeconfig: { path: 'admin.kubeconfig', edit: () => Promise.resolve(++edits > 0) },
    memberName: 'own',
    members: { list: () => listed, subscribe },
    clusters: { get: () => undefined, subscribe },
  };
  const stop = new AbortController();
  const running = reconcileKubeconfig({ ...deps, clock, logger }, stop.signal);
  await nextTurn();
  stop.abort();
  await running;
  return edits;
}

describe('membership/addresses/reconcile-kubeconfig', () => {
  it("leaves the file alone until the host's own Member is listed", async () => {
    assert.deepEqual([await countEdits('declared'), await countEdits('declared', 'own')], [0, 1]);
  });
});
