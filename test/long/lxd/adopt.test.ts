import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { statfs, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { runCommand } from '../../../scripts/lab/run-command.ts';
import { images, instances, snapshots, storageVolumes } from '../../../src/api/generated/resources.ts';
import { createSelfSignedCertificate } from '../../../src/membership/pki/certificates.ts';
import { createPrivateKeyPem } from '../../../src/membership/pki/keys.ts';
import { usePrompt } from '../../support/clients/prompt.ts';
import { useTestCluster } from '../../support/cluster.ts';
import { readNic, useAdopt } from '../../support/old-hosts/adopt-prompt.ts';
import { furnish, mountBtrfs } from '../../support/old-hosts/furnish.ts';
import { startOldDaemon, type OldDaemon } from '../../support/old-hosts/old-daemon.ts';

const makeFiles = `mkdir -p /srv/odd; cd /srv/odd; echo one > file; chown 33:44 file; chmod 4750 file; ln file twin; ln -s /etc/shadow link
  mkfifo pipe; dd if=/dev/zero of=holes bs=1 count=1 seek=9999999 2>&-`;
const listFiles = 'cd /srv/odd; stat -c "%N %u:%g %a %h %s %Y" *; cat file';
const bigMegabytes = 100;

for (const kind of ['lxd', 'incus'] as const) {
  describe(`long: adopting what runs in ${kind} on the same host`, function () {
    this.timeout(600_000);
    const held: { old?: OldDaemon } = {};
    after(() => held.old?.stop());
    const cluster = useTestCluster({ name: `ad${kind}`, members: 1 });
    const old = (): OldDaemon => held.old ?? assert.fail('it has not started');
    const { adopt, refused, lxc, insideOld } = useAdopt(cluster, old);
    const { muster, inside } = usePrompt(cluster);
    const bridge = `${kind}br0`;
    const btrfs = (): string => path.join(cluster().lab.spec.directory, 'btrfs');
    const names = [
      ['web', 'web'],
      ['DB', 'db'],
      ['cache', 'cache'],
    ] as const;
    const nics = new Map<string, { mac: string; address: string }>();
    const seen = { files: '' };
    const stateOfOld = (name: string): Promise<string> => lxc(`list ^${name}$ -c s -f csv`);
    const assertSameNic = async (name: string): Promise<void> =>
      assert.deepEqual(await readNic((script) => inside(name, script)), nics.get(name));

    before(async () => {
      await mountBtrfs(btrfs());
      held.old = await startOldDaemon(kind, cluster().lab.member(1));
      await furnish([old()]);
      await lxc(`storage create fast btrfs source=${btrfs()}/old`);
      await lxc('storage volume create fast My_Data');
      await lxc('storage volume create fast raw --type block size=64MiB');
      await writeFile(`${btrfs()}/old/custom/default_raw/root.img`, randomBytes(1024 ** 2), { flag: 'r+' });
      await lxc('profile create small');
      await lxc('profile set small limits.memory=128MiB environment.COLOUR=blue');
      await lxc('init busybox web -p default -p small');
      await lxc('config device override web eth0 ipv4.address=10.200.0.7');
      await lxc('init busybox DB -s fast -c security.nesting=true');
      await lxc('storage volume attach fast My_Data DB data /data');
      await lxc('init busybox cache -c limits.kernel.nofile=512');
      await lxc('start web DB cache');
      for (const [was, name] of names) nics.set(name, await readNic((script) => insideOld(was, script)));
      await insideOld('web', `${makeFiles}; echo early > /srv/state`);
      seen.files = await insideOld('web', listFiles);
      await insideOld(
        'DB',
        `dd if=/dev/urandom of=/big bs=1M count=${bigMegabytes} 2>&-; echo early > /data/row; chown 70:70 /data/row`,
      );
      for (const line of [
        'snapshot web Before_Upgrade',
        'snapshot DB nightly',
        'storage volume snapshot fast My_Data first',
      ])
        await lxc(kind === 'incus' ? line.replace('snapshot', 'snapshot create') : line);
      await insideOld(
        'web',
        'echo late > /srv/state; mkdir -p /var/lib/cloud/data; echo known-id > /var/lib/cloud/data/instance-id',
      );
      await insideOld('DB', 'echo late > /data/row');
    });

    it('prints the plan with renames and losses first, and changes nothing', async () => {
      const [head = '', ...documents] = (await adopt('plan')).split('---\n');
      for (const line of [
        'instance/DB -> db',
        'volume/My_Data -> my-data',
        `profile/default -> ${kind}-default`,
        'instance/cache: limits.kernel.nofile',
        '"nesting":true',
      ])
        assert(head.includes(line), `${line} in ${head}`);
      await cluster().kubectl(['apply', '--dry-run=server', '-f', '-'], { input: documents.join('---\n') });
      assert.deepEqual(await cluster().list(instances), []);
    });

    it('refuses to drop a setting without consent, and refuses an unknown instance', async () => {
      await refused('take cache', /limits.kernel.nofile[^]*--accept-losses/);
      await refused('take db', /no instance "db"; it has: .*DB/);
      await refused('take DB', /"nesting":true[^]*--grant-host-access/);
      await refused('take', /--all/);
      await refused('confirm web', /web: not adopted; run "muster adopt take" first/);
      assert.deepEqual(await cluster().list(instances), []);
    });

    it('adopts an instance with its files, settings and addresses, while the others reach it', async () => {
      assert.match(await adopt('take web'), /web: (already )?adopted/);
      await assertSameNic('web');
      assert.equal(await inside('web', listFiles), seen.files);
      assert.equal(await inside('web', 'cat /srv/state; echo $COLOUR'), 'late\nblue');
      assert.match(
        await inside('web', 'cat /var/lib/cloud/seed/nocloud-net/meta-data'),
        /instance-id: "known-id"/,
      );
      await insideOld('cache', 'ping -c1 -W5 10.200.0.7');
      assert.equal(await stateOfOld('web'), 'STOPPED');
      assert.match((await old().tryClient('start', 'web')).stderr, /adopted-by-muster/);
    });

    it('undoes the adoption, and keeps the data written meanwhile', async () => {
      await inside('web', 'echo ours > /srv/state');
      await adopt('undo web');
      assert.equal((await cluster().get(instances, 'web')).status?.state, 'Stopped');
      assert.deepEqual(await readNic((script) => insideOld('web', script)), nics.get('web'));
      assert.equal(await insideOld('web', 'cat /srv/state'), 'late');
      assert.doesNotMatch(await lxc('config show web'), /muster|autostart/);
      assert.equal(await muster('file pull web/srv/state -'), 'ours');
      assert.notEqual((await usePrompt(cluster).attempt('start web')).code, 0);
    });

    it('adopts an instance on btrfs with its volume, without copying data', async () => {
      const usedBytes = async (): Promise<number> => {
        await runCommand('sync', ['-f', btrfs()]);
        const { blocks, bfree, bsize } = await statfs(btrfs());
        return (blocks - bfree) * bsize;
      };
      await insideOld('DB', 'dd if=/dev/urandom of=/data/table bs=1M count=1 2>&-');
      const before = await usedBytes();
      const sum = await insideOld('DB', 'md5sum /big /data/table');
      assert.match(await adopt('take DB --grant-host-access'), /DB: adopted without copying/);
      assert((await usedBytes()) - before < (bigMegabytes / 5) * 1024 ** 2);
      assert.equal(await inside('db', 'md5sum /big /data/table'), sum);
      assert.equal(await inside('db', 'cat /data/row; stat -c %u:%g /data/row'), 'late\n70:70');
      await assertSameNic('db');
    });

    it('leaves the bridge to the old daemon while its instances use it', () =>
      refused(`network ${bridge}`, /cache, web would lose the network/));

    it('adopts all remaining instances, each with its last write', async () => {
      // Of the same size and time as what the earlier copy had.
      await adopt('take web --prepare');
      await insideOld(
        'web',
        'touch -r /srv/state /time; echo last > /srv/state; touch -r /time /srv/state; rm /srv/odd/twin',
      );
      await lxc('pause cache');
      await adopt('take --all --accept-losses');
      assert.equal(await inside('web', 'cat /srv/state; ls /srv/odd/twin 2>&- || true'), 'last');
      for (const [, name] of names) await assertSameNic(name);
      assert.equal(
        (await cluster().get(images, 'busybox')).status?.digest?.slice(7, 19),
        await lxc('image list busybox -c f -f csv'),
      );
      assert.match(await adopt('take --all'), /already adopted/);
    });

    it('reflinks the data of a block volume too', async () => {
      const { status } = await cluster().get(storageVolumes, 'raw');
      assert.match(await runCommand('filefrag', ['-v', `${status?.path ?? ''}/root.img`]), /shared/);
    });

    it('preserves the snapshots', async () => {
      const all = (await cluster().list(snapshots)).map(({ metadata }) => metadata.name.replace(/\d+$/, ''));
      assert.deepEqual(all, ['db.nightly', 'volume-my-data.first', 'web.before-upgrade', 'web.undone-']);
      await muster('restore web before-upgrade');
      assert.equal(await inside('web', 'cat /srv/state'), 'early');
      assert.equal(await inside('web', listFiles), seen.files);
      await muster('volume copy fast/my-data/first fast/earlier');
      await muster('volume attach fast earlier cache /earlier');
      assert.equal(
        await inside('cache', 'until [ -e /earlier/row ]; do sleep 0.2; done; cat /earlier/row'),
        'early',
      );
    });

    it('takes the bridge over, and gives it back, with the same addresses', async () => {
      for (const flag of ['', ' --undo', '']) {
        await adopt(`network ${bridge}${flag}`);
        for (const [, name] of names) await assertSameNic(name);
        assert.equal(await lxc(`network get ${bridge} ipv4.address`), flag === '' ? 'none' : '10.200.0.1/24');
      }
      await refused('undo web', /--undo" first/);
    });

    it('keeps a trusted client working, with its projects', async () => {
      const file = path.join(cluster().directory, 'client.crt');
      await writeFile(file, await createSelfSignedCertificate(createPrivateKeyPem(), 'ci', Date.now()));
      await lxc(
        `config trust ${kind === 'incus' ? 'add-certificate' : 'add'} ${file} --name ci --restricted --projects default`,
      );
      assert.match(await adopt('clients'), /ci: trusted as Identity lxd-ci, operator of default/);
      assert.match(await adopt('clients'), /ci: already trusted/);
      assert.equal(
        await cluster().kubectl(['auth', 'can-i', 'create', 'instances', '--as', 'lxd-ci']),
        'yes\n',
      );
    });

    it('refuses an undo after the confirmation, has deleted no original, and runs without the old daemon', async () => {
      await adopt('confirm --all');
      await refused('undo cache', /confirmed/);
      assert.equal(await lxc('list -c nsS -f csv'), 'DB,STOPPED,1\ncache,STOPPED,0\nweb,STOPPED,1');
      assert.equal(await lxc('file pull web/srv/state -'), 'last');
      await old().stop();
      await muster('restart db');
      await assertSameNic('db');
      await inside('db', 'ping -c1 -W5 web');
    });

    it('leaves instances that are copied and renamed like any other', async () => {
      await muster('copy web twin');
      await muster('start twin');
      const { mac, address } = await readNic((script) => inside('twin', script));
      assert(mac !== nics.get('web')?.mac && address !== nics.get('web')?.address);
      await muster('rename cache store');
      await cluster().kubectl([
        'patch',
        'instance/store',
        '--type=merge',
        '-p',
        '{"spec":{"renamedFrom":null}}',
      ]);
      await muster('restart store');
      assert.deepEqual(await readNic((script) => inside('store', script)), nics.get('cache'));
    });
  });
}
