import assert from 'node:assert/strict';
import { mkdir } from 'node:fs/promises';
import path from 'node:path';
import { findCondition, isTrue } from '../../src/api/conditions.ts';
import { instances, networks } from '../../src/api/generated/resources.ts';
import { usePrompt } from '../support/clients/prompt.ts';
import { runMuster, tryMuster } from '../support/clients/run-muster.ts';
import { clusterTimeoutMs, useTestCluster } from '../support/cluster.ts';
import { eventually } from '../support/eventually.ts';
import { checkUndo, writeRandom } from '../support/workloads/check-undo.ts';
import { applyImage } from '../support/workloads/instances.ts';

describe('slow: the trash with full pools, failed restores and a renamed member', function () {
  this.timeout(clusterTimeoutMs);
  this.bail(true); // each case continues from the previous one
  const cluster = useTestCluster({
    name: 'sltrash',
    members: 1,
    prepare: applyImage,
  });
  const { muster } = usePrompt(cluster);
  const shell = (name: string, script: string) =>
    runMuster(cluster(), ['exec', name, '--', 'sh', '-c', script]);
  const untilReads = (name: string, file: string, text: string) =>
    eventually(`${file} of ${name}`, 60_000, async () =>
      assert.equal(await shell(name, `cat ${file}`), text),
    );

  it('keeps the disk when a restore fails, and when a quota is full', async () => {
    await muster('profile create extra');
    await muster('launch busybox frail -p default -p extra');
    await shell('frail', 'echo frail >/mark');
    const hard = { 'count/trashitems.muster.dev': '0' };
    await cluster().apply({
      apiVersion: 'v1',
      kind: 'ResourceQuota',
      metadata: { name: 'full' },
      spec: { hard },
    });
    await muster('delete --force frail');
    await muster('profile device add extra gone disk source=/var/empty path=/gone');
    const { code, stderr } = await tryMuster(cluster(), ['trash', 'restore', '--instance', 'frail']);
    assert.equal(code, 1, stderr);
    await muster('profile device remove extra gone');
    await muster('trash restore --instance frail');
    await untilReads('frail', '/mark', 'frail\n');
  });

  it('swaps a btrfs disk with its version in the trash, and purges only enough trash to free the needed space', async () => {
    await muster('storage create small btrfs size=512MiB');
    await checkUndo(
      (words) => runMuster(cluster(), words),
      'small',
      async (name) => {
        const free = await shell(name, "sync; df -m / | awk 'END { print $4 }'");
        await shell(name, writeRandom(Number(free) - 20));
      },
    );
    const events = await cluster().kubectl(['get', 'events', '--field-selector', 'reason=Dropped']);
    assert.match(events, /junk cannot be restored any more: pool small is short of space/);
  });

  it('fails a restore whose root disk and volume exceed their sizes, and names the sizes that they need', async () => {
    const place = path.join(cluster().directory, 'backups');
    await mkdir(place);
    await muster('storage volume create small tight size=8MiB');
    await muster('launch busybox tight --storage small -d root,size=12MiB -v tight:/data');
    await cluster().kubectl(['label', 'instance', 'tight', 'app=tight']);
    // The copies share their data until a backup stores each of them.
    const fill = 'head -c 4000000 /dev/urandom >a; sync; for n in 1 2 3; do cp --reflink=always a $n; done';
    await shell('tight', `set -e; for d in / /data; do cd $d; ${fill}; done`);
    await muster(`backup create tight ${place} --member n1 --selector app=tight --encryption none`);
    await muster('backup run tight');
    const words = ['backup', 'restore', place, '--instance', 'tight', '--as', 'over'];
    const { code, stderr } = await tryMuster(cluster(), words);
    const [, size = ''] = /instance default\/over: cannot write .*? at least (\d+MiB)/.exec(stderr) ?? [];
    assert(code === 1 && size !== '' && stderr.includes('volume default/over-tight: cannot write'), stderr);
    await eventually('its Events', 20_000, async () =>
      assert.match(
        await cluster().kubectl(['get', 'events', '--field-selector', 'reason=OverSize']),
        /instance\/over /,
      ),
    );
    await muster(`config device set over root size=${size}`);
    await eventually('a write', 60_000, async () => {
      assert.equal(findCondition((await cluster().get(instances, 'over')).status, 'OverSize'), undefined);
      await shell('over', 'echo more >/more; sync');
    });
    await muster('delete --force --purge tight over');
    for (const name of ['tight', 'over-tight']) await muster(`storage volume delete small ${name} --purge`);
  });

  it('gives an overwritten instance its address, although its MAC address changes', async () => {
    await cluster().apply({
      apiVersion: networks.apiVersion,
      kind: networks.kind,
      metadata: { name: 'wide' },
      spec: { type: 'bridge', bridge: { mode: 'vxlan' } },
    });
    const readMac = () => shell('lease', 'cat /sys/class/net/eth0/address');
    await muster('launch busybox lease --network wide');
    const mac = await readMac();
    await muster('delete --force lease');
    await muster('launch busybox lease --network wide');
    await muster('trash restore --instance lease --overwrite');
    assert.deepEqual(
      [isTrue((await cluster().get(instances, 'lease')).status, 'Serving'), await readMac()],
      [true, mac],
    );
  });

  it('keeps the items of a member that is renamed', async () => {
    await muster('launch busybox moved');
    await shell('moved', 'echo kept >/mark');
    await muster('delete --force moved');
    await muster('cluster rename n1 oak');
    await muster('trash restore --instance moved');
    await untilReads('moved', '/mark', 'kept\n');
  });
});
