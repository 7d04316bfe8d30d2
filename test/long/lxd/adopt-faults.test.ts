import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { open, readdir } from 'node:fs/promises';
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { runCommand } from '../../../scripts/lab/run-command.ts';
import { instances, snapshots, storageVolumes } from '../../../src/api/generated/resources.ts';
import { usePrompt } from '../../support/clients/prompt.ts';
import { useTestCluster } from '../../support/cluster.ts';
import { eventually } from '../../support/eventually.ts';
import { useAdopt } from '../../support/old-hosts/adopt-prompt.ts';
import { furnish } from '../../support/old-hosts/furnish.ts';
import { startOldDaemon, type OldDaemon } from '../../support/old-hosts/old-daemon.ts';

describe('long: faults and edge cases in adopting LXD instances', function () {
  this.timeout(900_000);
  const held: { old?: OldDaemon } = {};
  after(() => held.old?.stop());
  const cluster = useTestCluster({ name: 'adfault', members: 1 });
  const old = (): OldDaemon => held.old ?? assert.fail('it has not started');
  const { adopt, refused, lxc, insideOld, wordsOf } = useAdopt(cluster, old);
  const { attempt, muster, inside } = usePrompt(cluster);
  const runsThere = async (name: string): Promise<boolean> =>
    (await lxc(`list ^${name}$ -c s -f csv`)) === 'RUNNING';

  before(async () => {
    held.old = await startOldDaemon('lxd', cluster().lab.member(1));
    await furnish([old()]);
  });

  it('loses no write and runs nothing twice, wherever it is killed', async () => {
    await lxc('storage volume create default log');
    for (const name of ['one', 'two']) {
      await lxc(`launch busybox ${name}`);
      await lxc(`storage volume attach default log ${name} log /log`);
    }
    await lxc('snapshot one first');
    await refused('take one', /one, two share volume log, and must be adopted together/);
    await insideOld('two', 'touch /log/lines');
    const written = [];
    for (let afterMs = 500, isDone = false; !isDone; afterMs *= 1.3) {
      if (await runsThere('two')) {
        // A guest that is shutting down has unmounted /log, and would write to its root disk instead.
        const { code } = await old().tryClient(
          'exec',
          'two',
          '--',
          'sh',
          '-c',
          `cd /log && test -e lines && echo ${afterMs} >> lines`,
        );
        if (code === 0) written.push(afterMs);
      }
      const [program, ...args] = wordsOf('take one two');
      const child = spawn(program, args, { env: cluster().kubectlEnv, stdio: 'ignore' });
      const ended = once(child, 'exit');
      await Promise.race([ended, delay(afterMs)]);
      child.kill('SIGKILL');
      isDone = (await ended)[0] === 0;
      for (const { metadata, spec } of await cluster().list(instances))
        assert(
          spec.hold !== undefined || !(await runsThere(metadata.name)),
          `${metadata.name} may run twice`,
        );
    }
    assert(written.length > 2);
    assert.equal(await inside('one', 'cat /log/lines'), written.join('\n'));
    assert.equal(await inside('two', 'echo runs'), 'runs');
  });

  it('neither starts nor adopts again an original that was renamed', async () => {
    await lxc('rename one first');
    for (const verb of ['undo', 'take']) await refused(`${verb} first two`, /was adopted as default\/one/);
    await lxc('rename first one');
  });

  it('does not adopt a volume that an instance of another project uses', async () => {
    await lxc(
      'project create guest -c features.profiles=false -c features.images=false -c features.storage.volumes=false',
    );
    await lxc('storage volume create default common');
    for (const where of ['', ' --project guest']) {
      await lxc(`init busybox user${where}`);
      await lxc(`storage volume attach default common user common /common${where}`);
    }
    await refused('take user', /volume common is used by guest\/user/);
    for (const line of ['delete user', 'delete user --project guest', 'project delete guest'])
      await lxc(line);
  });

  it('stops nothing that it cannot adopt: an ID out of range, or an ephemeral instance', async () => {
    await lxc('launch busybox wide');
    await insideOld('wide', 'touch /odd; chown 70000 /odd');
    await refused('take wide', /\/odd belongs to a user or group above 65535/);
    await lxc('launch busybox fleeting --ephemeral');
    await refused('take fleeting --accept-losses', /ephemeral/);
    assert((await runsThere('wide')) && (await runsThere('fleeting')));
  });

  it('starts the original again after Ctrl-C in its shutdown', async () => {
    await lxc('launch busybox slow');
    await insideOld('slow', `sed -i '1i ::shutdown:/bin/sleep 8' /etc/inittab; kill -HUP 1`);
    const [program, ...args] = wordsOf('take slow');
    const child = spawn(program, args, { env: cluster().kubectlEnv, stdio: 'ignore' });
    await eventually('its shutdown', 120_000, async () =>
      assert.match(await lxc('operation list -f csv'), /Stopping instance,RUNNING/),
    );
    child.kill('SIGINT');
    await once(child, 'exit');
    assert(await runsThere('slow'));
  });

  it('tells apart snapshots whose files have the same sizes and times', async () => {
    for (const name of ['aaaa', 'bbbb']) {
      await insideOld('slow', `echo ${name} > /same; touch -t 202001010000 /same`);
      await lxc(`snapshot slow ${name}`);
    }
    await adopt('take slow --force');
    await muster('restore slow bbbb');
    assert.equal(await inside('slow', 'cat /same'), 'bbbb');
  });

  it('does not adopt again an object that was deleted in Muster', async () => {
    await muster('delete slow --force');
    assert.match(await adopt('take slow'), /then deleted here/);
    assert(!(await cluster().list(instances)).some(({ metadata }) => metadata.name === 'slow'));
  });

  it('restarts the original instance if the final sync fails', async () => {
    await insideOld(
      'wide',
      `rm /odd; echo '::shutdown:/bin/sh -c "touch /odd; chown 70000 /odd"' >> /etc/inittab; kill -HUP 1`,
    );
    await refused('take wide', /rolling back[^]*the source is unchanged/);
    assert(await runsThere('wide'));
    assert.doesNotMatch(await lxc('config show wide'), /muster|autostart/);
  });

  it('drops a size that the pool cannot enforce, on request', async () => {
    await lxc('init busybox sized');
    await lxc('config device override sized root size=1GiB');
    await refused('take sized', /pass --no-size/);
    assert.match(await adopt('take sized --no-size'), /sized: adopted/);
  });

  it('refuses a name in use, and adopts a stopped instance of a project as stopped', async () => {
    await lxc('project create Shop -c features.profiles=false -c features.images=false');
    await lxc('init busybox till --project Shop -c security.privileged=true');
    await cluster().kubectl(['create', 'namespace', 'shop']);
    await cluster().apply({
      apiVersion: 'muster.dev/v1alpha1',
      kind: 'Instance',
      metadata: { name: 'till', namespace: 'shop' },
      spec: { image: 'none' },
    });
    await refused('take Shop/till --grant-host-access', /--map instance\/Shop\/till=NAME/);
    await adopt('take Shop/till --grant-host-access --map instance/Shop/till=old-till');
    assert.equal(
      (await cluster().get(instances, 'old-till', { namespace: 'shop' })).status?.state,
      'Stopped',
    );
    await adopt('confirm Shop/till');
    await muster('start old-till -n shop');
    assert.equal(await muster('exec old-till -n shop -- stat -c %u /etc'), '0');
  });

  it('allows only administrators to make a member read a host directory', async () => {
    const url =
      '/apis/muster.dev/v1alpha1/namespaces/default/instances/wide/fill?pid=1&base=0&pass=last&folder=/etc';
    await cluster().kubectl(['create', 'role', 'all', '--verb=*', '--resource=*.*']);
    await cluster().kubectl(['create', 'rolebinding', 'all', '--role=all', '--user=eve']);
    const asked = await cluster().tryKubectl(['replace', '--raw', url, '-f', '/dev/null', '--as=eve']);
    assert.match(asked.stderr, /only the group system:masters/);
    assert.match(
      (await cluster().tryKubectl(['replace', '--raw', url.replace('wide', 'one'), '-f', '/dev/null']))
        .stderr,
      /not on hold/,
    );
  });

  it('adopts an unused block volume, and images', async () => {
    await lxc('delete --force wide fleeting');
    await lxc('storage volume create default raw --type block size=64MiB');
    await using disk = await open(
      path.join(old().directory, 'storage-pools/default/custom/default_raw/root.img'),
      'r+',
    );
    await disk.write('a sector', 1024 ** 2);
    await adopt('take --all');
    const directory = (await cluster().get(storageVolumes, 'raw')).status?.path ?? '';
    await runCommand('cmp', [path.join(directory, 'root.img'), `/proc/${process.pid}/fd/${disk.fd}`]);
  });

  it('copies from a remote host by its address, and refuses a host other than the intended one', async () => {
    const client = path.join(cluster().directory, 'client');
    const makeKey =
      'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-384 -sha384 -nodes -subj /CN=adopt -days 2';
    await runCommand('openssl', [...makeKey.split(' '), '-keyout', `${client}.key`, '-out', `${client}.crt`]);
    await lxc(`config set core.https_address=${old().address}`);
    await lxc('storage volume create default far');
    await lxc('launch busybox far');
    await lxc('storage volume attach default far far far /far');
    await insideOld('far', 'echo early | tee /note > /far/note');
    await lxc('snapshot far early');
    await insideOld('far', 'echo late | tee /note > /far/note');
    const line = (serverCert: string): string =>
      `adopt take far --from https://${old().address} --cert ${client}.crt --key ${client}.key --server-cert ${serverCert} --map network/lxdbr0=musterbr0`;
    const serverCert = path.join(old().directory, 'server.crt');
    assert.match((await attempt(line(`${client}.crt`))).stderr, /does not match --server-cert/);
    assert.match((await attempt(line(serverCert))).stderr, /does not trust/);
    await lxc(`config trust add ${client}.crt`);
    await muster(line(serverCert));
    assert.equal(await inside('far', 'cat /note /far/note'), 'late\nlate');
    assert.deepEqual(
      (await cluster().list(snapshots)).map(({ metadata }) => metadata.name),
      ['far.early', 'one.first'],
    );
    assert.equal(await runsThere('far'), false);
    assert.deepEqual(await readdir(path.join(old().directory, 'backups', 'instances')).catch(() => []), []);
  });
});
