import assert from 'node:assert/strict';
import { runMuster } from '../support/clients/run-muster.ts';
import { useTestCluster } from '../support/cluster.ts';
import { describeLocks } from '../support/contracts/lock-contract.ts';
import { describeTamperedLocks } from '../support/contracts/tampering-contract.ts';
import { describeBreakIn } from '../support/workloads/describe-break-in.ts';
import { applyImage, buildInstance, waitUntilReady } from '../support/workloads/instances.ts';

describe('smoke: locked backups in MinIO', function () {
  this.timeout(300_000);
  this.bail(true); // each case continues from the previous one
  const cluster = useTestCluster({ name: 'smlock', members: 1, prepare: applyImage });
  async function exec(script: string): Promise<string> {
    await waitUntilReady(cluster(), ['db']);
    return runMuster(cluster(), ['exec', 'db', '--', 'sh', '-c', script]);
  }
  before(async () => {
    await cluster().apply(buildInstance('db'));
    await exec('echo kept >/rows');
  });
  const server = describeBreakIn(cluster, async () => assert.match(await exec('cat /rows'), /^kept/));
  describeLocks(server);
  describeTamperedLocks(server);
});
