import assert from 'node:assert/strict';
import { waitUntilServing } from '../../../scripts/lab/wait-until-serving.ts';
import { runMuster } from '../../support/clients/run-muster.ts';
import { useTestCluster } from '../../support/cluster.ts';
import { eventually } from '../../support/eventually.ts';
import { provideDebianImage, provideDebianMachine } from '../../support/images/debian-image.ts';
import { assertNoLeak, buildSecret, createCanary } from '../../support/workloads/inputs.ts';
import { buildInstance } from '../../support/workloads/instances.ts';
import { bootMs, driveMachine, importMachineImage } from '../../support/workloads/machines.ts';

const keyOf = (key: string) => ({ secretKeyRef: { name: 'db', key } });
const inputs = {
  env: [{ name: 'PASSWORD', valueFrom: keyOf('password') }],
  files: [{ path: '/run/secrets', secretRef: { name: 'db' }, mode: '0440', uid: 7, gid: 8 }],
};

describe('long: Secrets in a VM', function () {
  this.timeout(2 * bootMs);
  const cluster = useTestCluster({ name: 'secvm', members: 2, prepare: importMachineImage });
  const { patch, sh, until, untilReady, untilTold, untilTrue } = driveMachine(cluster, 'vm');
  const canary = createCanary();
  const setSecret = (version: number, more = {}) =>
    cluster().apply(
      buildSecret('db', { password: `${canary}\n${version}`, blob: Buffer.from([0, 255]), ...more }),
    );
  const untilVersion = async (version: number) => {
    await untilTrue(`grep -qx ${version} /run/secrets/password && [ ! -L /run/secrets/old ]`);
    assert.equal(await sh('echo "$PASSWORD"; ls /run/secrets'), `${canary}\n${version}\nblob\npassword`);
  };
  const readSeed = () => sh('mount -t iso9660 -o ro /dev/vda /mnt; cat /mnt/user-data; umount /mnt');

  before(() =>
    cluster().apply(
      buildInstance('vm', {
        type: 'virtual-machine',
        image: 'guest',
        resources: { memory: '256MiB' },
        ...inputs,
        migration: { stateful: true, maxPauseMilliseconds: 120_000 },
        placement: { member: 'n1' },
      }),
    ),
  );

  it('starts when the Secret appears, and has its files on a tmpfs when it is ready', async () => {
    await untilTold(/SecretNotFound/);
    await setSecret(1, { old: '' });
    await untilReady();
    const script = `cd /run/secrets; stat -Lc '%a %u %g' password; grep -c 'muster-files.* tmpfs' /proc/mounts; od -An -tx1 blob`;
    assert.equal(await sh(script), '440 7 8\n1\n 00 ff');
  });

  it('propagates Secret changes to the guest, also after a restart of musterd', async () => {
    await setSecret(2);
    await untilVersion(2);
    await cluster().kill(cluster().lab.member(1));
    await cluster().lab.start(cluster().lab.member(1));
    await waitUntilServing(cluster().lab.member(1));
    await setSecret(3);
    await untilVersion(3);
  });

  it('keeps the Secret files across a live move, and still updates them', async () => {
    const bootId = await sh('cat /proc/sys/kernel/random/boot_id');
    await patch({ placement: { member: 'n2' } });
    const { status } = await until('has moved', ({ lastMove }) => lastMove?.to === 'n2');
    assert.equal(status?.lastMove?.result, 'Moved', status?.lastMove?.message);
    await untilReady();
    await setSecret(4);
    await untilVersion(4);
    assert.equal(await sh('cat /proc/sys/kernel/random/boot_id'), bootId);
  });

  it('provides the Secret files again after the guest reboots itself', async () => {
    const readBootId = () => sh('cat /proc/sys/kernel/random/boot_id');
    const before = await readBootId();
    await sh('setsid sh -c "sleep 1; reboot -f" </dev/null >/dev/null 2>&1 &');
    await eventually('it has rebooted', bootMs, async () => assert.notEqual(await readBootId(), before));
    await untilVersion(4);
  });

  it('has user data on its drive, and leaves no value on the disks of the hosts', async () => {
    await patch({ cloudInit: { userDataFrom: keyOf('password') } });
    await runMuster(cluster(), ['restart', 'vm', '--force', '--no-wait']);
    await untilTold(/CloudInitMissing/);
    assert.equal(await readSeed(), `${canary}\n4`);
    await assertNoLeak(cluster(), canary);
  });
});

for (const [what, type, name] of [
  ['container', 'container', 'secbox'],
  ['VM', 'virtual-machine', 'secvm'],
] as const) {
  describe(`long: Secrets in a Debian ${what} with systemd and cloud-init`, function () {
    this.timeout(60 * 60_000);
    const cluster = useTestCluster({ name, members: 1 });
    const { sh, untilTrue } = driveMachine(cluster, 'debian');
    const sshKey = (name: string) => `ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAI${name.repeat(43)} ${name}`;
    const values = {
      user: '#cloud-config\nruncmd: ["cp /run/secrets/password /root/seen"]\n',
      keys: `# ours\n${sshKey('b')}\n`,
    };

    before(async () => {
      const image =
        type === 'container'
          ? [await provideDebianImage(['cloud-init', 'udev'])]
          : ['--vm', await provideDebianMachine()];
      await runMuster(cluster(), ['image', 'import', '--alias=debian', ...image]);
      await cluster().apply(buildSecret('db', { ...values, password: 'one' }));
      const cloudInit = {
        userDataFrom: keyOf('user'),
        sshKeys: [{ value: sshKey('a') }, { valueFrom: keyOf('keys') }],
      };
      await cluster().apply(buildInstance('debian', { type, image: 'debian', ...inputs, cloudInit }));
      await cluster().kubectl(['wait', '--for=condition=Ready', 'instance/debian', '--timeout=20m'], {
        timeoutMs: 4 * bootMs,
      });
    });

    it('runs the user data, which finds the files below /run', async () => {
      assert.equal(await sh('cat /root/seen'), 'one');
    });

    it('authorizes the SSH keys', async () => {
      const lines = (await sh('cat /home/*/.ssh/authorized_keys')).split('\n');
      assert.deepEqual(lines.toSorted(), [sshKey('a'), sshKey('b')]);
    });

    it('propagates a Secret change to the guest', async () => {
      await cluster().apply(buildSecret('db', { ...values, password: 'two' }));
      await untilTrue('grep -qx two /run/secrets/password');
      assert.equal(await sh('echo $PASSWORD'), 'two');
    });
  });
}
