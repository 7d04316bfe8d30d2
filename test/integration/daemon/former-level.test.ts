import assert from 'node:assert/strict';
import { mkdir, readFile } from 'node:fs/promises';
import path from 'node:path';

import { runCommand } from '../../../scripts/lab/run-command.ts';
import { fenceDevices, instances, storagePools } from '../../../src/api/generated/resources.ts';
import type { KubernetesObject } from '../../../src/api/meta.ts';
import type { Resource } from '../../../src/api/resource.ts';
import { eventually } from '../../support/eventually.ts';
import { DaemonCluster } from '../../support/members/daemon-cluster.ts';

const fixture = path.join(import.meta.dirname, '../../fixtures/muster-level-3');
const resources: readonly Resource<KubernetesObject>[] = [fenceDevices, instances, storagePools];

// The fixtures in test/fixtures/releases have no FenceDevice, and do not compare pools.
describe('daemon: the data of a cluster at feature level 3', function () {
  this.timeout(120_000);
  let cluster: DaemonCluster;
  const limit = (): AbortSignal => AbortSignal.timeout(20_000);

  before(async () => {
    cluster = await DaemonCluster.create();
    await mkdir(cluster.dataDir('n1'), { mode: 0o700 });
    await runCommand('tar', ['-xzf', path.join(fixture, 'member.tar.gz'), '-C', cluster.dataDir('n1')]);
    await cluster.start('n1', [], 'sim');
  });
  after(() => cluster[Symbol.asyncDispose]());

  it('keeps the UID and spec of its objects', async () => {
    const objects = JSON.parse(
      await readFile(path.join(fixture, 'objects.json'), 'utf8'),
    ) as KubernetesObject[];
    assert.equal(objects.length, resources.length);
    for (const object of objects) {
      const resource = resources.find(({ kind }) => kind === object.kind);
      assert(resource !== undefined);
      const read = () => cluster.api('n1').get(resource, object.metadata, limit());
      assert.partialDeepStrictEqual(await eventually('the object', 90_000, read), object);
    }
  });
});
