import assert from 'node:assert/strict';
import { mkdir, readFile } from 'node:fs/promises';
import path from 'node:path';
import { restorePoints } from '../../src/api/generated/resources.ts';
import { runMuster } from '../support/clients/run-muster.ts';
import { clusterTimeoutMs, useTestCluster } from '../support/cluster.ts';
import { eventually } from '../support/eventually.ts';
import {
  addTenant,
  connectLxd,
  holdRestores,
  launchStuck,
  runRecorded,
  type Tenant,
} from '../support/workloads/tenants.ts';

describe('smoke: two tenants on one member', function () {
  this.timeout(clusterTimeoutMs);
  const cluster = useTestCluster({ name: 'tenants', members: 1 });
  let red: Tenant;
  let blue: Tenant;

  before(async () => {
    [red, blue] = await Promise.all([addTenant(cluster(), 'red'), addTenant(cluster(), 'blue')]);
    await Promise.all([launchStuck(red, 9), blue.muster('launch busybox web -v data:/data')]);
    await blue.muster(['exec', 'web', '--', 'sh', '-c', 'echo saved >/data/mark']);
  });

  it('exports the cluster as manifests that match it', async () => {
    const site = path.join(cluster().directory, 'site');
    await runMuster(cluster(), ['git', 'export', site]);
    assert.match(await readFile(`${site}/namespaces/blue/5-instances/web.yaml`, 'utf8'), /volume: data/);
    assert.match(await runMuster(cluster(), ['plan', '-R', '-f', site]), /^Plan: no changes/);
  });

  it("records one tenant's command output while another tenant's commands reach their output limit", async () => {
    const read = async (url: string) => String((await connectLxd(cluster()).send('GET', url)).bytes);
    const first = await runRecorded(cluster(), blue, 'web', 'echo kept');
    const print = 'dd if=/dev/zero bs=1M count=16 2>/dev/null';
    const script = `${print}; ${print} | cat >&2; echo >>/printed; until [ -e /go ]; do sleep 1; done`;
    const flood = Promise.allSettled([1, 2, 3].map(() => runRecorded(cluster(), red, 'stuck', script)));
    const untilPrinted = 'until [ "$(cat /printed | wc -l)" = 3 ]; do sleep 1; done';
    await red.muster(['exec', 'stuck', '--', 'sh', '-c', untilPrinted]);
    assert.equal(await read(first), 'kept\n');
    assert.equal(await read(await runRecorded(cluster(), blue, 'web', 'echo more')), 'more\n');
    await red.muster('exec stuck -- touch /go');
    const failures = (await flood).filter((one) => one.status === 'rejected');
    assert.match(String(failures[0]?.reason), /running commands of project red use its share/);
  });

  it("restores one tenant's volume while another tenant has queued more restores than there are workers", async () => {
    const place = path.join(cluster().directory, 'backups');
    await mkdir(place);
    await runMuster(cluster(), [
      'backup',
      'create',
      'nightly',
      place,
      '--backup-format',
      'full',
      '--encryption',
      'none',
    ]);
    await runMuster(cluster(), ['backup', 'run', 'nightly']);
    for (const { namespace } of [red, blue])
      await eventually('a restore point', 30_000, async () =>
        assert.equal((await cluster().list(restorePoints, { namespace })).length, 1),
      );
    await holdRestores(cluster(), red);
    await blue.muster('backup restore --volume data --as again');
    await blue.muster('config device add web again disk source=again pool=local path=/again');
    assert.equal(await blue.muster('exec web -- cat /again/mark'), 'saved\n');
    await cluster().kubectl(['delete', 'operations', '-n', 'red', '-l', 'held']);
  });
});
