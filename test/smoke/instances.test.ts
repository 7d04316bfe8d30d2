import assert from 'node:assert/strict';
import { mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { musterProgram } from '../../scripts/lab/musterd-program.ts';
import { runCommand } from '../../scripts/lab/run-command.ts';
import { describeNetwork } from '../../scripts/lab/spec.ts';
import { findCondition } from '../../src/api/conditions.ts';
import { images, instances } from '../../src/api/generated/resources.ts';
import { patchSpec } from '../../src/lxd/translate-config.ts';
import { useBrowser } from '../support/browser/use-browser.ts';
import { usePrompt } from '../support/clients/prompt.ts';
import { useTestCluster } from '../support/cluster.ts';
import { compose } from '../support/compose.ts';
import { eventually } from '../support/eventually.ts';
import { runLine } from '../support/lxc/run-lines.ts';
import { startImageServer } from '../support/servers/image-server.ts';
import { busyboxLayer, startRegistry } from '../support/servers/registry.ts';
import { buildSecret } from '../support/workloads/inputs.ts';
import { addressOf, buildInstance, buildList, waitUntilReady } from '../support/workloads/instances.ts';
import { launchDiarist, prepareMoves, waitUntilSettled } from '../support/workloads/moves.ts';

// The cases share the cluster. Each has its own instances, so one failure hides no other.
describe('smoke: containers on two members, with a directory and btrfs', () => {
  const cluster = useTestCluster({ name: 'smcont', members: 2, prepare: prepareMoves });
  const { muster, inside } = usePrompt(cluster);
  const readRootType = (name: string) => inside(name, 'awk \'$2 == "/" { print $3 }\' /proc/mounts');

  /** Launches it on n1, with random data in a file that root does not own. Returns a check of that file. */
  async function launchWithData(name: string, pool = 'local') {
    const describeFile = 'md5sum /root/data; stat -c "%u:%g %a" /root/data';
    await muster(`launch busybox ${name} --target n1 --storage ${pool}`);
    const fill = 'head -c 1000000 /dev/urandom >/root/data; chown 33:44 /root/data; chmod 640 /root/data';
    const written = await inside(name, `${fill}; ${describeFile}`);
    assert.match(written, /^[0-9a-f]{32} +\/root\/data\n33:44 640$/);
    return async (other: string) => assert.equal(await inside(other, describeFile), written);
  }

  it('moves an instance to a cluster group and into a pool of another driver, with its last write', async () => {
    await launchDiarist(cluster(), 'mover', 'n1', 'local');
    await muster('snapshot mover before');
    await muster('cluster group create far');
    await muster('cluster group assign n2 default,far');
    await muster('move mover --target @far --storage fast');
    await waitUntilSettled(cluster(), 'mover', 'n2');
    assert.equal(await readRootType('mover'), 'btrfs');
    assert.equal(await inside('mover', 'cat /diary'), 'start\nstop\nstart');
    await muster('restore mover before');
    assert.equal(await inside('mover', 'cat /diary'), 'start\nstart');
  });

  it('copies a container to another member, and renames the copy', async () => {
    const assertHasData = await launchWithData('original', 'fast');
    await muster('copy original twin --target n2');
    await muster('rename twin renamed');
    await muster('move renamed --storage local');
    const listing = await cluster().kubectl(['get', 'operations']);
    assert.match(listing, / Rename +twin +Succeeded/);
    assert.match(listing, / Move +renamed +Succeeded/);
    await muster('start renamed');
    await waitUntilSettled(cluster(), 'renamed', 'n2');
    const { spec } = await cluster().get(instances, 'renamed');
    assert.deepEqual([spec.renamedFrom, spec.moveToPool], [undefined, undefined]);
    await assertHasData('renamed');
    await inside('renamed', 'rm /root/data');
    await assertHasData('original');
  });

  it('publishes a container as an image, and rebuilds the container from its original image', async () => {
    const assertHasData = await launchWithData('golden');
    await muster('publish golden --alias golden');
    await muster('launch golden cast --target n2');
    await assertHasData('cast');
    await muster('rebuild golden --force');
    assert.equal(await inside('golden', 'ls /root'), '');
  });

  it('exports a container with its snapshot, and imports it after its deletion', async () => {
    const assertHasData = await launchWithData('packed');
    await inside('packed', 'echo early >/root/note');
    await muster('snapshot packed early');
    await inside('packed', 'echo late >/root/note');
    await muster('config set packed environment.LATE=yes');
    await muster('export packed ~/packed.tar');
    await muster('delete packed --force');
    await muster('import ~/packed.tar unpacked --target n2 --storage fast');
    await muster('start unpacked');
    await assertHasData('unpacked');
    assert.equal(await inside('unpacked', 'cat /root/note'), 'late');
    const spec = { of: { kind: 'Instance', name: 'unpacked' }, replaces: 'unpacked.early' };
    const metadata = { name: 'unpacked.renamed' };
    await cluster().apply({ apiVersion: 'muster.dev/v1alpha1', kind: 'Snapshot', metadata, spec });
    await cluster().kubectl(['wait', '--for=condition=Ready', 'snapshot/unpacked.renamed']);
    await muster('restore unpacked renamed --with-settings');
    assert.equal(await inside('unpacked', 'cat /root/note; echo "$LATE"'), 'early');
  });

  it('keeps a local volume on one member, and copies it to another under the same name', async () => {
    for (const member of ['n1', 'n2']) await muster(`launch busybox on-${member} --target ${member}`);
    await muster('volume create fast data --target n1');
    await muster('volume attach fast data on-n1 /srv');
    await waitUntilReady(cluster(), ['on-n1']);
    await inside('on-n1', 'grep -q /srv /proc/mounts && echo first >/srv/note');
    await muster('volume copy fast/data fast/data --destination-target n2');
    await muster('volume attach fast data on-n2 /srv');
    await waitUntilReady(cluster(), ['on-n2']);
    assert.equal(await inside('on-n2', 'cat /srv/note; echo second >/srv/note'), 'first');
    assert.equal(await inside('on-n1', 'cat /srv/note'), 'first');
  });

  it('injects a Secret into a container as a variable and as a file, and propagates a change', async () => {
    const env = [{ name: 'PASSWORD', valueFrom: { secretKeyRef: { name: 'db', key: 'password' } } }];
    const files = [{ path: '/run/secrets', secretRef: { name: 'db' } }];
    await cluster().apply(
      buildList([buildSecret('db', { password: 'one' }), buildInstance('shop', { env, files })]),
    );
    await waitUntilReady(cluster(), ['shop']);
    const read = () => inside('shop', 'echo $PASSWORD $(cat /run/secrets/password)');
    assert.equal(await read(), 'one one');
    await cluster().apply(buildSecret('db', { password: 'two' }));
    await eventually('the new value', 60_000, async () => assert.equal(await read(), 'two two'));
  });

  it('runs an application container from a registry', async () => {
    await using stack = new AsyncDisposableStack();
    const registry = await startRegistry(`${describeNetwork(cluster().lab.spec)}.1`);
    stack.defer(() => registry.close());
    registry.push('site:stable', {
      layers: [busyboxLayer(), [{ name: 'srv/index.html', content: 'from the image' }]],
      config: { Cmd: ['/bin/httpd', '-f', '-p', '80'], WorkingDir: '/srv', StopSignal: 'SIGKILL' },
    });
    await muster(`remote add ours ${registry.url} --protocol oci`);
    await muster('launch ours:site:stable site --target n1');
    await eventually('the page', 60_000, async () => {
      const url = `http://${addressOf(await cluster().get(instances, 'site'))}/`;
      const fetch = ['timeout', '5', 'busybox', 'wget', '-qO-', url];
      assert.equal((await cluster().onHost(cluster().lab.member(1), fetch)).stdout, 'from the image');
    });
    assert.equal(await inside('site', 'cat /proc/1/comm'), 'httpd');
  });

  it('launches an instance from an image server, and updates the cached image to a new version', async () => {
    const { directory, lab } = cluster();
    const tree = path.join(directory, 'tree');
    await mkdir(tree);
    await runCommand('tar', [
      '-C',
      tree,
      '-xf',
      `${lab.member(1).dataDirectory}/import/default/busybox.tar.xz`,
    ]);
    await writeFile(path.join(tree, 'rootfs/etc/version'), 'one');
    await using stack = new AsyncDisposableStack();
    const server = await startImageServer(tree, `${describeNetwork(lab.spec)}.1`);
    stack.defer(() => server.close());
    await muster(`remote add streams ${server.url}`);
    await muster('launch streams:small older');
    await writeFile(path.join(tree, 'rootfs/etc/version'), 'two');
    const digest = server.republish();
    // The shortest update interval is an hour, so the last check is backdated.
    const patch = JSON.stringify({ status: { checkedAt: '2020-01-01T00:00:00Z' } });
    await cluster().kubectl([
      'patch',
      'image/streams-small',
      '--subresource=status',
      '--type=merge',
      '-p',
      patch,
    ]);
    await eventually('the new version', 90_000, async () =>
      assert.equal((await cluster().get(images, 'streams-small')).status?.digest, digest),
    );
    await muster('launch streams:small newer');
    assert.deepEqual(
      [await inside('older', 'cat /etc/version'), await inside('newer', 'cat /etc/version')],
      ['one', 'two'],
    );
  });

  function describeLxc() {
    return {
      lxdDirectory: path.join(cluster().lab.member(1).dataDirectory, 'lxd'),
      home: path.join(cluster().directory, 'lxc'),
      image: '',
      names: { LAN: 'lan', NET: 'musterbr0', POOL: 'local' },
      octet: 0,
    };
  }

  it('launches, snapshots, restores and moves a container with lxc', async () => {
    const side = describeLxc();
    for (const line of [
      'lxc launch busybox classic --target n1',
      'echo kept >note; lxc file push note classic/root/note',
      'lxc snapshot classic good',
      'lxc exec classic -- rm /root/note',
      'lxc restore classic good',
      'lxc stop classic && lxc move classic --target n2 && lxc start classic',
    ])
      assert.match(await runLine(side, line), /^exit 0/, line);
    assert.equal(await runLine(side, 'lxc list classic -c nsL -f csv'), 'exit 0\nclassic,RUNNING,n2');
    assert.equal(await runLine(side, 'lxc exec classic -- cat /root/note'), 'exit 0\nkept');
  });

  it('exports a published image as one tarball, and refuses a file that has only metadata', async () => {
    const side = describeLxc();
    const assertHasData = await launchWithData('nightly', 'fast');
    await inside('nightly', 'ln /root/data /root/twin; ln -s ./data /root/link');
    for (const line of [
      'lxc snapshot nightly night && lxc publish -q nightly/night --alias night',
      'mkdir out && lxc image export -q night out/night && lxc image delete night',
      'lxc image import -q out/night.tar.gz --alias back && lxc launch -q back morning',
    ])
      assert.match(await runLine(side, line), /^exit 0/, line);
    assert.equal(await runLine(side, 'ls out'), 'exit 0\nnight.tar.gz');
    await assertHasData('morning');
    assert.equal(await inside('morning', 'stat -c %h /root/twin; readlink /root/link'), '2\n./data');
    assert.match(
      await runLine(
        side,
        'tar xf out/night.tar.gz metadata.yaml; tar cf half metadata.yaml; lxc image import half',
      ),
      /^exit 1\n[^]*only an image's metadata/,
    );
  });

  it('pushes the contents of "." into a directory, which keeps its mode', async () => {
    await muster('launch busybox pushed');
    await inside('pushed', 'mkdir -m 711 /www; echo old >/www/index.html');
    const site = path.join(cluster().directory, 'site');
    await mkdir(site);
    await writeFile(path.join(site, 'index.html'), 'new\n');
    await writeFile(path.join(site, '-dash'), '');
    const push = [...musterProgram(), 'file', 'push', '-r', '.', 'pushed/www/'];
    await runCommand('env', ['-C', site, ...push], { env: cluster().kubectlEnv });
    assert.equal(
      await inside('pushed', 'cd /www; stat -c %a .; ls; cat index.html'),
      '711\n-dash\nindex.html\nnew',
    );
  });

  it('promises that a restart applies new user data only if cloud-init gets another instance ID', async () => {
    const readId = () => inside('seeded', 'grep instance-id /var/lib/cloud/seed/nocloud-net/meta-data');
    const readReason = async () =>
      findCondition((await cluster().get(instances, 'seeded')).status, 'Prepared')?.reason;
    await muster('launch busybox seeded');
    await muster('config set seeded cloud-init.user-data=one');
    assert.equal(await readReason(), 'RestartNeeded');
    await muster('restart seeded --force');
    const id = await readId();
    await muster('config set seeded cloud-init.user-data=two');
    assert.equal(await readReason(), 'NotAppliedByRestart');
    await muster('restart seeded --force');
    assert.deepEqual([await readId(), await readReason()], [id, 'Prepared']);
  });

  it('starts a Compose service only after the job that it waits for has exited', async () => {
    const { objects } = await compose(`
services:
  job: { image: x, entrypoint: [sh, -c, 'until [ -e /done ]; do sleep 0.1; done'] }
  later: { image: x, depends_on: { job: { condition: service_completed_successfully } } }`);
    const items = objects.flatMap((one) =>
      one.kind === 'Instance' ? patchSpec(one, { spec: { image: 'busybox' } }) : [],
    );
    await cluster().kubectl(['apply', '-f', '-'], { input: JSON.stringify(buildList(items)) });
    const readReason = async (name: string) =>
      findCondition((await cluster().get(instances, name)).status, 'Ready')?.reason;
    await eventually('a job that runs, and a service that waits', 60_000, async () => {
      const { status } = await cluster().get(instances, 'job');
      assert.deepEqual([status?.state, findCondition(status, 'Serving')?.status], ['Running', 'False']);
      assert.equal(await readReason('later'), 'WaitingForDependency');
    });
    await muster('exec job -- touch /done');
    await waitUntilReady(cluster(), ['later']);
  });

  it('copies a container and its snapshot to another remote with lxc', async () => {
    const side = describeLxc();
    const other = path.join(cluster().lab.member(2).dataDirectory, 'lxd/unix.socket');
    for (const line of [
      `lxc remote add other unix:${other} && lxc init busybox sent`,
      'echo old >note; lxc file push note sent/root/note --uid 33 --gid 44 && lxc snapshot sent early',
      'echo new >note; lxc file push note sent/root/later',
      'lxc copy sent other:received --mode relay && lxc start received',
    ])
      assert.match(await runLine(side, line), /^exit 0/, line);
    assert.equal(
      await inside('received', 'cat /root/note /root/later; stat -c %u:%g /root/note'),
      'old\nnew\n33:44',
    );
    assert.match(await runLine(side, 'lxc config show received/early'), /^exit 0/);
  });

  describe('in the browser', () => {
    const flow = useBrowser(cluster);

    flow('creates an instance on the web page, and uses its shell', 'instances', async (visit) => {
      await visit.press('New instance');
      await visit.fill('Name', 'clicked');
      await visit.press('Create');
      await visit.find('heading', 'clicked').waitFor();
      await visit.open('instances');
      await visit.see(visit.row('clicked'), 'Running');
      await visit.press('Shell clicked');
      await visit.see(visit.find('region', 'Dock'), '#');
      await visit.page.keyboard.type('echo $(hostname)-$((6 * 7)) | tee /root/typed\n');
      await visit.see(visit.find('region', 'Dock'), 'clicked-42');
      assert.equal(await inside('clicked', 'cat /root/typed'), 'clicked-42');
    });
  });
});
