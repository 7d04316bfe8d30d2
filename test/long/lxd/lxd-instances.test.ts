import assert from 'node:assert/strict';
import { mkdir, readdir, readlink, symlink, writeFile } from 'node:fs/promises';
import path from 'node:path';

import { events } from '../../../src/api/builtin.ts';
import { snapshots } from '../../../src/api/generated/resources.ts';
import { usePrompt } from '../../support/clients/prompt.ts';
import { useTestCluster } from '../../support/cluster.ts';
import { eventually } from '../../support/eventually.ts';
import { applyImage, waitForState, waitUntilReady } from '../../support/workloads/instances.ts';

/** The cases of LXD's test suites that no other test covers. */
describe("long: instance cases from LXD's test suite", function () {
  this.timeout(300_000);
  const cluster = useTestCluster({ name: 'lxdcase', members: 1, prepare: applyImage });
  const { attempt, muster, refused, inside } = usePrompt(cluster);
  const shows = (script: string, wanted: RegExp) =>
    eventually(script, 60_000, async () => assert.match(await inside('web', script), wanted));
  const readMac = (name: string) => inside(name, 'cat /sys/class/net/eth0/address');
  const reasonsOf = async (name: string) =>
    (await cluster().list(events))
      .filter(({ involvedObject }) => involvedObject.name === name)
      .map(({ reason }) => reason);

  before(async () => {
    await muster('launch busybox web');
    await muster('launch busybox timed --no-wait');
    const spec = { snapshots: { schedule: '* * * * *' } };
    await cluster().kubectl(['patch', 'instance', 'timed', '--type=merge', '-p', JSON.stringify({ spec })]);
  });

  it('refuses names that no instance or snapshot can have', async () => {
    for (const name of ['a_b', 'ends-', 'a'.repeat(64)]) await refused(`launch busybox ${name}`, /invalid/i);
    await refused('snapshot web ../up', /invalid|name/i);
  });

  it('refuses names that are taken', async () => {
    await muster('snapshot web once');
    for (const line of [
      'launch busybox web',
      'snapshot web once',
      'profile create default',
      'storage create local dir',
    ])
      await refused(line, /exists/);
  });

  it('keeps the MAC address over a restart, and gives a copy another', async () => {
    const mac = await readMac('web');
    await muster('restart web');
    assert.equal(await readMac('web'), mac);
    await muster('copy web twin');
    await muster('start twin');
    assert.notEqual(await readMac('twin'), mac);
    await muster('delete -f twin');
  });

  it("gives later profiles precedence, and the instance's own settings precedence over all profiles", async () => {
    await muster('profile create one environment.WHO=one');
    await muster('profile copy one two');
    await muster('profile set two environment.WHO=two');
    for (const [line, wanted] of [
      ['profile assign web default,one,two', 'two'],
      ['profile remove web two', 'one'],
      ['config set web environment.WHO=own', 'own'],
    ] as const) {
      await muster(line);
      await muster('restart -f web');
      assert.equal(await inside('web', 'echo $WHO'), wanted);
    }
    await muster('profile unset two environment.WHO');
    assert.equal(await muster('profile get two environment.WHO'), '');
    await muster('profile delete two');
  });

  it("adds and removes a profile's devices while the instance runs", async () => {
    await muster('profile create extra');
    await muster('profile add web extra');
    await muster('profile device add extra scratch disk source=tmpfs: path=/scratch size=1MiB');
    await muster('profile device add extra eth1 nic network=musterbr0');
    await shows('grep scratch /proc/mounts; ls /sys/class/net', /size=1024k.*eth1/s);
    await muster('profile device set extra scratch size=2MiB');
    await shows('grep scratch /proc/mounts', /size=2048k/);
    await muster('profile remove web extra');
    await shows('grep -c scratch /proc/mounts; ls /sys/class/net | grep eth', /^0\neth0$/);
  });

  it('masks and overrides a device of a profile, which comes back afterwards', async () => {
    await muster('device add web eth0 none');
    await shows('test -e /sys/class/net/eth0; echo $?', /^1$/);
    await muster('device remove web eth0');
    await muster('device override web eth0 mtu=1400');
    await shows('cat /sys/class/net/eth0/mtu', /^1400$/);
    await muster('device remove web eth0');
    await shows('cat /sys/class/net/eth0/mtu', /^1500$/);
  });

  it('mounts disks in the order of their paths', async () => {
    await muster('stop -f web');
    await muster('device add web a disk source=tmpfs: path=/outer/inner size=1MiB');
    await muster('device add web b disk source=tmpfs: path=/outer size=2MiB');
    await muster('start web');
    assert.match(await inside('web', 'df -k /outer/inner'), / 1024 .*\/outer\/inner$/);
  });

  it('edits an instance and a profile as YAML', async () => {
    await muster('config edit web', `${await muster('config show web')}\ndescription: edited\n`);
    assert.match(await muster('info web -o yaml'), /description: edited/);
    await muster('profile create noted');
    await muster('profile edit noted', 'description: by hand\n');
    assert.equal(await muster('profile show noted'), 'description: by hand');
  });

  it('does not start an instance with protectedFromStart', async () => {
    await refused('launch busybox kept -c security.protection.start=true', /protect/i);
    await muster('config unset kept security.protection.start');
    await waitUntilReady(cluster(), ['kept']);
  });

  it('passes on exit codes 1, 126, 127 and those of signals', async () => {
    const codes = [];
    for (const words of [['false'], ['/etc/passwd'], ['nothing'], ['sh', '-c', 'kill -TERM $$']])
      codes.push((await attempt(['exec', 'web', '--', ...words])).code);
    assert.deepEqual(codes, [1, 126, 127, 143]);
  });

  it('kills with --force what would not shut down, and a command in it ends with 137', async () => {
    await muster('launch busybox slow -c boot.host_shutdown_timeout=3600');
    await inside('slow', 'echo "::shutdown:/bin/sleep 9999" >>/etc/inittab; kill -HUP 1');
    const command = attempt('exec slow -- sleep 4321');
    await eventually('the command', 60_000, async () =>
      assert.match(await inside('slow', 'ps'), /sleep 4321/),
    );
    await muster('stop slow --force');
    assert.equal((await command).code, 137);
    // The next run gets its time again.
    await muster('start slow');
    await muster('stop slow --no-wait');
    await eventually('its shutdown', 60_000, async () =>
      assert.match(await inside('slow', 'ps'), /sleep 9999/),
    );
    await waitForState(cluster(), 'slow', 'Stopping');
    assert.ok(!(await reasonsOf('slow')).includes('Exited'));
    await muster('delete slow');
  });

  it('runs 50 commands concurrently, and leaks no file descriptor', async () => {
    const { pid } = await cluster().pidOf(cluster().lab.member(1));
    const countOpen = async () => (await readdir(`/proc/${pid}/fd`)).length;
    const before = await countOpen();
    const numbers = Array.from({ length: 50 }, (_, number) => `${number}\n`);
    const echo = (input: string) => cluster().kubectl(['exec', '-i', 'web', '--', 'cat'], { input });
    assert.deepEqual(await Promise.all(numbers.map(echo)), numbers);
    await eventually('closed files', 60_000, async () => assert.ok((await countOpen()) < before + 20));
  });

  it('pushes a tree twice, with spaces in names and links as links', async () => {
    const tree = path.join(cluster().directory, 'tree');
    await mkdir(tree);
    await writeFile(path.join(tree, 'two words'), 'text');
    await symlink('two words', path.join(tree, 'link'));
    for (let time = 0; time < 2; time += 1) await muster('file push -r ~/tree web/root');
    assert.equal(await inside('web', 'ls /root/tree; cat /root/tree/link'), 'link\ntwo words\ntext');
    await muster('file pull -r -p web/root/tree ~/back/');
    assert.equal(await readlink(path.join(cluster().directory, 'back/tree/link')), 'two words');
  });

  it('edits a file, which keeps its owner and mode', async () => {
    await muster('file push - web/root/note --uid 7 --mode 640', 'old');
    await muster('file edit web/root/note', 'new', { VISUAL: 'sed -i s/old/new/' });
    assert.equal(await inside('web', 'stat -c %u:%a /root/note; cat /root/note'), '7:640\nnew');
  });

  it('has the log and the files of a stopped instance', async () => {
    await inside('web', 'echo last words | tee /root/will >/dev/console');
    await muster('stop web');
    assert.match(await muster('log web'), /last words/);
    assert.equal(await muster('file pull web/root/will -'), 'last words');
    await muster('start web');
  });

  it('exports an instance without its snapshots, into another namespace', async () => {
    await muster('launch busybox packed');
    await muster('snapshot packed');
    await inside('packed', 'echo kept >/root/mark');
    await muster('export packed ~/packed.tar --instance-only');
    await cluster().kubectl(['create', 'namespace', 'other']);
    await muster('import ~/packed.tar -n other');
    assert.equal(await muster('file pull packed/root/mark - -n other'), 'kept');
    assert.deepEqual(await cluster().list(snapshots, { namespace: 'other' }), []);
  });

  it('keeps the mode of the root of a volume over a restart', async () => {
    await muster('volume create local data');
    await muster('volume attach local data web /data');
    await shows('grep -c " /data " /proc/mounts', /^1$/);
    await inside('web', 'chmod 0700 /data');
    await muster('restart -f web');
    assert.equal(await inside('web', 'stat -c %a /data'), '700');
  });

  it('deletes a snapshot that has expired', async () => {
    await muster('snapshot web brief --expiry 10S');
    await eventually('its end', 120_000, async () => {
      assert.ok(!(await cluster().list(snapshots)).some(({ metadata }) => metadata.name.endsWith('brief')));
    });
  });

  it('takes scheduled snapshots', () =>
    eventually('a snapshot', 150_000, async () => {
      const all = await cluster().list(snapshots);
      assert.ok(all.some(({ spec, status }) => spec.of.name === 'timed' && status?.takenAt !== undefined));
    }));

  it('records an Event for every action', async () => {
    await muster('launch busybox told');
    for (const line of [
      'config set told limits.memory=64MiB',
      'device add told tmp disk source=tmpfs: path=/mnt size=1MiB',
      'freeze told',
      'unfreeze told',
      'device remove told tmp',
      'start told',
      'file list told/etc',
      'stop told',
      'delete told',
    ])
      await muster(line);
    const wanted =
      'Created Started LimitsChanged DeviceAttached Frozen Thawed DeviceDetached FileAccess Stopping Stopped Deleted';
    await eventually('all Events', 30_000, async () => {
      const told = await reasonsOf('told');
      assert.deepEqual(
        wanted.split(' ').filter((reason) => !told.includes(reason)),
        [],
      );
    });
  });
});
