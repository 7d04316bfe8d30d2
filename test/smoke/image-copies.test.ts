import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { readdir, readFile } from 'node:fs/promises';
import path from 'node:path';

import { describeNetwork } from '../../scripts/lab/spec.ts';
import { images } from '../../src/api/generated/resources.ts';
import { runMuster } from '../support/clients/run-muster.ts';
import { useTestCluster } from '../support/cluster.ts';
import { joinWithKey } from '../support/clusters/pre-shared-keys.ts';
import { eventually } from '../support/eventually.ts';
import { startWebServer } from '../support/servers/web-server.ts';
import { applyImage } from '../support/workloads/instances.ts';

describe('smoke: copies of an image', function () {
  this.timeout(600_000);
  const cluster = useTestCluster({ name: 'copies', members: 3 });
  const muster = (line: string) => runMuster(cluster(), line.split(' '));
  /** The numbers of the members that have the file, once they are so many. */
  const waitForCopies = (count: number) =>
    eventually(`${count} copies`, 180_000, async () => {
      const stores = await Promise.all(
        (await cluster().lab.listMembers()).map(({ dataDirectory }) =>
          readdir(path.join(dataDirectory, 'images')),
        ),
      );
      const holders = stores.flatMap((names, index) =>
        names.some((name) => !name.startsWith('.')) ? [index + 1] : [],
      );
      const told = (await cluster().list(images))
        .flatMap(({ status }) => status?.members ?? [])
        .filter(({ state }) => state === 'Ready');
      assert.deepEqual([holders.length, told.length], [count, count]);
      return holders;
    });

  it('keeps a single copy when the minimum is 1, and refuses to remove the member that has it', async () => {
    await muster('cluster set cluster.images_minimal_replica=1 cluster.offline_threshold=11');
    await applyImage(cluster());
    assert.deepEqual(await waitForCopies(1), [1]);
    await assert.rejects(muster('cluster remove n1'), /busybox/);
  });

  it('creates another copy when a member with a copy is lost', async () => {
    await muster('cluster set cluster.images_minimal_replica=2');
    const [, holder = 0] = await waitForCopies(2);
    const lost = cluster().lab.member(holder);
    await cluster().kill(lost);
    await waitForCopies(3);
    await cluster().lab.start(lost);
  });

  it('copies an existing image to a joining member when all members must have a copy', async () => {
    await muster('cluster set cluster.images_minimal_replica=-1');
    await joinWithKey(cluster(), 4);
    await waitForCopies(4);
  });

  it('removes all replicas with the image', async () => {
    await muster('image delete busybox');
    await waitForCopies(0);
  });

  it('has the bytes of a download in the status, for as long as it runs', async () => {
    const { lab } = cluster();
    const file = await readFile(path.join(lab.member(1).dataDirectory, 'import/default/busybox.tar.xz'));
    const done = 100_000;
    const released = Promise.withResolvers<undefined>();
    await using server = await startWebServer(
      (_request, response) => {
        response.writeHead(200, { 'content-length': file.length }).write(file.subarray(0, done));
        void released.promise.then(() => response.end(file.subarray(done)));
      },
      undefined,
      `${describeNetwork(lab.spec)}.1`,
    );
    const listProgress = async () =>
      ((await cluster().get(images, 'held')).status?.members ?? []).flatMap((one) => one.byteProgress ?? []);
    const apply = (kind: string, name: string, spec: object) =>
      cluster().apply({ apiVersion: 'muster.dev/v1alpha1', kind, metadata: { name }, spec });
    const digest = `sha256:${createHash('sha256').update(file).digest('hex')}`;
    // Without a remote, members fetch nothing from a private address.
    await apply('ImageRemote', 'ours', { url: server.url });
    await apply('Image', 'held', { source: { url: `${server.url}/held.tar.xz` }, digest });
    await eventually('the bytes so far', 60_000, async () => {
      assert.deepEqual(await listProgress(), [{ done, total: file.length }]);
    });
    released.resolve(undefined);
    await waitForCopies(4);
    assert.deepEqual(await listProgress(), []);
  });
});
