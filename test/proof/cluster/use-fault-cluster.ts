import assert from 'node:assert/strict';

import { readSeed } from '../../../scripts/test/seed.ts';
import { openFaultCluster, type FaultCluster } from './fault-cluster.ts';

/** `npm run test:faults` tries other seeds. */
export const seed = readSeed();

export const report = (line: string): void => console.log(`      ${line}`);

/** Registers mocha's hooks for a cluster that the tests of one `describe` share. */
export function useFaultCluster(options: Parameters<typeof openFaultCluster>[0]): () => FaultCluster {
  const started: { cluster?: FaultCluster } = {};
  const get = (): FaultCluster => started.cluster ?? assert.fail('the cluster has not started');
  before(async () => {
    started.cluster = await openFaultCluster(options);
  });
  afterEach(async function () {
    if (this.currentTest?.state === 'failed') await get().printLogs();
  });
  after(() => started.cluster?.remove());
  return get;
}
