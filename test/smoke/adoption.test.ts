import assert from 'node:assert/strict';
import { usePrompt } from '../support/clients/prompt.ts';
import { useTestCluster } from '../support/cluster.ts';
import { readNic, useAdopt } from '../support/old-hosts/adopt-prompt.ts';
import { furnish } from '../support/old-hosts/furnish.ts';
import { startOldDaemon, type OldDaemon } from '../support/old-hosts/old-daemon.ts';

const describeFile = 'md5sum /root/data; stat -c "%u:%g %a" /root/data';

describe("smoke: a host that runs Debian's LXD", function () {
  this.bail(true); // each case continues from the previous one
  let daemon: OldDaemon | undefined;
  after(() => daemon?.stop());
  const cluster = useTestCluster({ name: 'smadopt', members: 1 });
  const { adopt, lxc, insideOld } = useAdopt(cluster, () => daemon ?? assert.fail('LXD has not started'));
  const { muster, inside } = usePrompt(cluster);
  let written = '';

  before(async () => {
    daemon = await startOldDaemon('lxd', cluster().lab.member(1));
    await furnish([daemon]);
    await lxc('init busybox web');
    await lxc('start web');
    const fill = 'head -c 1000000 /dev/urandom >/root/data; chown 33:44 /root/data; chmod 640 /root/data';
    written = await insideOld('web', `${fill}; ${describeFile}`);
    assert.match(written, /^[0-9a-f]{32} +\/root\/data\n33:44 640$/);
  });

  it('imports a file that lxc export has written', async () => {
    await lxc(`export web ${cluster().directory}/web.tar.gz`);
    await muster('import ~/web.tar.gz imported --storage local --network musterbr0');
    await muster('start imported');
    assert.equal(await inside('imported', describeFile), written);
  });

  it('adopts a running container with its files and its address, and then needs LXD no more', async () => {
    const nic = await readNic((script) => insideOld('web', script));
    await adopt('take web');
    assert.equal(await lxc('list -c ns -f csv'), 'web,STOPPED');
    await adopt('confirm web');
    await adopt('network lxdbr0');
    await daemon?.stop();
    await muster('restart web');
    assert.equal(await inside('web', describeFile), written);
    assert.deepEqual(await readNic((script) => inside('web', script)), nic);
  });

  it('copies a container with its snapshot to Incus and back', async () => {
    const member = cluster().lab.member(1);
    await using incus = await startOldDaemon('incus', member);
    const client = (line: string) => incus.client(...line.split(' '));
    await client(`remote add muster unix:${member.dataDirectory}/lxd/unix.socket`);
    await client('storage create pool dir');
    await client('profile device add default root disk path=/ pool=pool');
    await client('create --empty muster:plain');
    await client(`file push ${import.meta.filename} muster:plain/note`);
    await client('snapshot create muster:plain first');
    await client('file delete muster:plain/note');
    await client('copy --mode relay muster:plain local:plain');
    await client('copy --mode relay local:plain muster:back --storage local');
    await client('snapshot restore muster:back first');
    assert.match(await client('file pull muster:back/note -'), /to Incus and back/);
  });
});
