import assert from 'node:assert/strict';
import { replaceDisk } from '../../support/replace-disk.ts';
import { join } from 'node:path';
import { runCommand } from '../../../scripts/lab/run-command.ts';
import { storageVolumes } from '../../../src/api/generated/resources.ts';
import { endClients, useCephCluster } from '../../support/ceph/ceph-cluster.ts';
import { runMuster } from '../../support/clients/run-muster.ts';
import { itUsesTheTrash } from '../../support/contracts/trash-on-pool.ts';
import { eventually } from '../../support/eventually.ts';
import { applyImage, buildInstance, buildList, waitUntilReady } from '../../support/workloads/instances.ts';
import { driveMachine } from '../../support/workloads/machines.ts';

// Says whether it got a lock of either kind; with an argument it keeps them.
const locker = `
#include <fcntl.h>
#include <stdio.h>
#include <sys/file.h>
#include <unistd.h>
int main(int count, char **words) {
  int file = open("/data/lock", O_RDWR | O_CREAT, 0666);
  if (file < 0) return 1;
  dprintf(1, "%s %s", flock(file, LOCK_EX | LOCK_NB) ? "held" : "got", lockf(file, F_TLOCK, 0) ? "held" : "got");
  return count > 1 && pause();
}`;

describe('long: a volume on CephFS', () => {
  const cluster = useCephCluster({ shared: 'cephfs' }, { name: 'cfs', members: 2, prepare: applyImage });
  const muster = (line: string) => runMuster(cluster(), line.split(' '), { timeoutMs: 90_000 });
  const a = driveMachine(cluster, 'a');
  const b = driveMachine(cluster, 'b');
  const device = (volume: string, more = {}) =>
    ({ type: 'disk', disk: { path: `/${volume}`, volume, ...more } }) as const;
  const untilVolumeSays = (name: string, text: RegExp) =>
    eventually(`${name} says ${text.source}`, 60_000, async () => {
      assert.match(JSON.stringify((await cluster().get(storageVolumes, name)).status), text);
    });

  it('is in containers on two members, with the same owners in both', async () => {
    await muster('volume create shared data size=16MiB');
    const place = (name: string, member: string) =>
      buildInstance(name, { placement: { member }, devices: { data: device('data') } });
    await cluster().apply(buildList([place('a', 'n1'), place('b', 'n2')]));
    await waitUntilReady(cluster(), ['a', 'b']);
    await a.sh('echo before >/data/letter; chown 33:44 /data/letter; chmod 600 /data/letter');
    assert.equal(await b.sh('stat -c %u:%g /data /data/letter; cat /data/letter'), '0:0\n33:44\nbefore');
  });

  it('enforces file locks across members', async () => {
    const program = join(cluster().directory, 'locker');
    await runCommand('cc', ['-static', '-s', '-x', 'c', '-o', program, '-'], { input: locker });
    await muster(`file push ${program} a/data/locker`);
    await a.sh(
      'chmod +x /data/locker; setsid /data/locker keep >/tmp/said 2>&1 </dev/null & until [ -s /tmp/said ]; do sleep 0.1; done',
    );
    assert.deepEqual(
      [await a.sh('cat /tmp/said'), await a.sh('/data/locker'), await b.sh('/data/locker')],
      ['got got', 'held held', 'held held'],
    );
    await a.sh('kill $(pidof locker)');
    await b.untilTrue('[ "$(/data/locker)" = "got got" ]');
  });

  it('enforces its size, and lets no tenant create CephFS snapshots', async () => {
    // Ceph adds up what a directory holds every few seconds.
    const fill =
      'for n in $(seq 30); do dd if=/dev/zero of=/data/large$n bs=4M count=1 conv=fsync 2>&1 || break; sleep 1; done';
    assert.match(await b.sh(`${fill}; rm /data/large*`), /quota exceeded/);
    for (const one of [a, b])
      await one.untilTrue('[ $(stat -f -c %f /data) -gt 0 ] && echo room >/data/probe');
    await assert.rejects(b.sh('mkdir /data/.snap/mine'), /No such file/);
    await b.sh('mkdir -p /data/.snap/plain');
    assert.equal(await a.sh('ls -A /data/.snap/plain'), '');
  });

  it('is copied within its pool, to another pool and back, and attached read-only to a running instance', async () => {
    await muster('volume snapshot shared data first');
    await b.sh('echo after >/data/letter');
    await muster('volume copy shared/data/first shared/twin');
    await cluster().kubectl([
      'patch',
      'storagevolume',
      'twin',
      '--type=merge',
      '-p',
      '{"spec":{"size":null}}',
    ]);
    await muster('volume copy shared/twin local/away');
    await muster('volume copy local/away shared/back');
    await b.patch({ devices: { back: device('back', { readOnly: true }) } });
    await b.untilTrue('[ -e /back/letter ]');
    assert.equal(await b.sh('stat -c %u:%g /back/letter; cat /back/letter'), '33:44\nbefore');
    await assert.rejects(b.sh('mount -o remount,rw /back; touch /back/new'), /Read-only/);
  });

  it('is exported and imported', async () => {
    const file = join(cluster().directory, 'twin.tar');
    await muster(`volume export shared twin ${file}`);
    await muster(`volume import shared ${file} again --target n1`);
    await b.patch({ devices: { back: null, again: device('again') } });
    await b.untilTrue('[ -e /again/letter -a ! -e /back/letter ]');
    assert.equal(await b.sh('stat -c %u:%g /again/letter; cat /again/letter'), '33:44\nbefore');
  });

  it("keeps a container's last writes before it stops, and is restored only while no member uses it", async () => {
    const isOnFirst = (await cluster().get(storageVolumes, 'data')).status?.member === 'n1';
    const [near, far] = isOnFirst ? ['a', 'b'] : ['b', 'a'];
    await driveMachine(cluster, near).sh('echo unsynced >/data/last');
    await muster(`stop --force ${near}`);
    await using api = cluster().openApi(1);
    await replaceDisk(api, await cluster().get(storageVolumes, 'data'), {
      action: 'Restore',
      snapshot: 'volume-data.first',
    });
    await untilVolumeSays('data', new RegExp(`waiting until ${far} is stopped`));
    assert.equal(await driveMachine(cluster, far).sh('cat /data/last /data/letter'), 'unsynced\nafter');
    await muster(`stop --force ${far}`);
    await untilVolumeSays('data', /"restored"/);
    await muster('start a');
    assert.equal(await a.sh('cat /data/letter'), 'before');
  });

  for (const how of ['SIGTERM', 'SIGKILL'] as const) {
    it(`is mounted again in a running container whose client gets ${how}`, async () => {
      const before = await a.untilReady();
      await a.sh(`echo ${how} | dd of=/data/letter conv=fsync`);
      await endClients(cluster().lab.member(1).dataDirectory, /^ceph-fuse.*default_a\//, how);
      // Ceph waits a minute for the one that was killed.
      await eventually('files', 150_000, async () => assert.equal(await a.sh('cat /data/letter'), how));
      assert.equal((await a.untilReady()).status?.pid, before.status?.pid);
    });
  }

  it('refuses root disks and block volumes', async () => {
    await cluster().apply(
      buildInstance('c', { devices: { root: { type: 'disk', disk: { path: '/', pool: 'shared' } } } }),
    );
    await driveMachine(cluster, 'c').untilTold(/cannot hold root disks/);
    await muster('volume create shared disk size=4MiB --type block');
    await untilVolumeSays('disk', /supports only filesystem volumes/);
  });

  itUsesTheTrash(cluster, { root: 'local', volume: 'shared' });

  it('is deleted, and so is its pool', async () => {
    await muster('delete --force a b c');
    await cluster().kubectl(['delete', 'storagevolumes', '--all']);
    await cluster().kubectl(['delete', 'pool', 'shared']);
  });
});
