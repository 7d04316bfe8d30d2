import assert from 'node:assert/strict';
import { mkdir, readdir, readFile, stat, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { findCondition } from '../../../src/api/conditions.ts';
import { instances, snapshots, storageVolumes } from '../../../src/api/generated/resources.ts';
import { usePrompt } from '../../support/clients/prompt.ts';
import { useTestCluster } from '../../support/cluster.ts';
import { eventually } from '../../support/eventually.ts';
import { findTraces, prepareMoves } from '../../support/workloads/moves.ts';

/** The cases of LXD's test suites that no other test covers. */
describe("long: storage cases from LXD's test suite", function () {
  this.timeout(300_000);
  const cluster = useTestCluster({
    name: 'lxdstor',
    hasTrash: false,
    members: 1,
    prepare: prepareMoves,
  });
  const { muster, refused, inside } = usePrompt(cluster);
  const at = (...names: string[]): string => path.join(cluster().directory, ...names);
  const patch = (object: string, spec: object) =>
    cluster().kubectl(['patch', object, '--type=merge', '-p', JSON.stringify({ spec })]);
  const untilTold = (type: string, reason: string) =>
    eventually(reason, 60_000, async () =>
      assert.equal(findCondition((await cluster().get(instances, 'web')).status, type)?.reason, reason),
    );

  before(async () => {
    await muster('launch busybox web');
    await muster('volume create fast data');
  });

  it('refuses bad names, the keys of another driver, arrays and buckets', async () => {
    await refused('storage create a_b dir', /its name must consist of lower-case letters/);
    await refused('storage create odd dir lvm.thinpool_name=x', /only for a pool with the driver lvm/);
    await refused('storage create odd btrfs zfs.pool_name=x', /only for a pool with the driver zfs/);
    await refused('storage create odd dir size=1GiB', /spec.size/);
    for (const driver of ['pure', 'cephobject'])
      await refused(`storage create odd ${driver}`, new RegExp(driver));
    await refused('storage bucket list fast', /not supported/);
    assert.doesNotMatch(await muster('storage list'), /odd/);
  });

  it('edits the descriptions of a pool and a volume', async () => {
    for (const object of ['storagepool/fast', 'storagevolume/data']) {
      await patch(object, { description: 'ours' });
      assert.match(await cluster().kubectl(['get', object, '-o', 'yaml']), /description: ours/);
    }
  });

  it('accepts a pool directory that contains only lost+found, and refuses any other content', async () => {
    await mkdir(at('disk', 'lost+found'), { recursive: true });
    await mkdir(at('used', 'letters'), { recursive: true });
    await muster('storage create disk dir source=~/disk --target n1');
    await refused('storage create used dir source=~/used --target n1', /not empty/);
  });

  it('lets no other user list a pool or enter a volume', async () => {
    await muster('volume create disk closed --target n1');
    const [volume = ''] = await readdir(at('disk', 'instances'));
    const directories = [at('disk'), at('disk', 'instances'), at('disk', 'instances', volume)];
    const modes = await Promise.all(directories.map(async (one) => (await stat(one)).mode & 0o777));
    assert.deepEqual(modes, [0o711, 0o711, 0o700]);
  });

  it('shows a privileged container the same file owners on a volume as an unprivileged container', async () => {
    await patch('cluster/cluster', { hostAccess: [{ instances: ['*'], privileged: true }] });
    await muster('launch busybox mighty -c security.privileged=true');
    for (const name of ['web', 'mighty']) await muster(`volume attach fast data ${name} /srv`);
    const mounted = 'until grep -q " /srv " /proc/mounts; do sleep 0.2; done';
    await inside('web', `${mounted}; touch /srv/note; chown 33:44 /srv/note`);
    assert.equal(await inside('mighty', `${mounted}; stat -c %u:%g /srv/note`), '33:44');
  });

  it('refuses a second snapshot of one name, and follows a changed expiry', async () => {
    await muster('volume snapshot fast data once --expiry 1d');
    await refused('volume snapshot fast data once', /exists/);
    const [{ metadata, spec } = assert.fail()] = await cluster().list(snapshots);
    assert.equal(Math.round((Date.parse(spec.expiresAt ?? '') - Date.now()) / 3_600_000), 24);
    const object = `snapshot/${metadata.name}`;
    await assert.rejects(patch(object, { of: { name: 'closed' } }), /cannot be changed/);
    await patch(object, { expiresAt: '2001-01-01T00:00:00Z' });
    await eventually('its end', 60_000, async () => assert.deepEqual(await cluster().list(snapshots), []));
  });

  const findFile = async (name: string): Promise<string> => {
    const directory = (await cluster().get(storageVolumes, name)).status?.path ?? assert.fail();
    return path.join(directory, ...(await readdir(directory)));
  };

  it('restores a block volume', async () => {
    await muster('volume create fast raw size=1MiB --type block --target n1');
    await writeFile(await findFile('raw'), 'old', { flag: 'r+' });
    await muster('volume snapshot fast raw before');
    await writeFile(await findFile('raw'), 'new', { flag: 'r+' });
    await muster('volume restore fast raw before');
    assert.equal((await readFile(await findFile('raw'))).toString('utf8', 0, 3), 'old');
  });

  it('imports an ISO image of an odd size once, and copies it', async () => {
    const bytes = Buffer.alloc(100_001, 'data');
    bytes.write('CD001', 32_769);
    await writeFile(at('odd.iso'), bytes);
    await muster('volume import local ~/odd.iso cd');
    await refused('volume import local ~/odd.iso cd', /exists|already/);
    await muster('volume copy local/cd fast/cd2');
    assert(bytes.equals(await readFile(await findFile('cd2'))));
  });

  it('refuses a size for an ISO volume, and its use in a container', async () => {
    await refused('volume set local cd size=1GiB', /has no size/);
    await patch('instance/web', { devices: { cd: { type: 'disk', disk: { path: '/mnt', volume: 'cd' } } } });
    await untilTold('Prepared', 'WrongContentType');
    await patch('instance/web', { devices: { cd: null } });
  });

  it('keeps a disk whose profile loses its root, or names another pool', async () => {
    await inside('web', 'echo kept >/note');
    const setRoot = (root: object | null) => patch('profile/own', { devices: { root } });
    await muster('profile create own');
    await setRoot({ type: 'disk', disk: { path: '/', pool: 'local' } });
    await patch('instance/web', { profiles: ['own'] });
    await setRoot(null);
    await untilTold('Resolved', 'NoRootDisk');
    assert.equal(await inside('web', 'cat /note'), 'kept');
    await setRoot({ type: 'disk', disk: { path: '/', pool: 'fast' } });
    await untilTold('Resolved', 'Resolved');
    await muster('restart -f web');
    assert.equal(await inside('web', 'cat /note'), 'kept');
    assert.doesNotMatch((await findTraces(cluster(), 'web')).join(), /pools\/fast/);
  });
});
