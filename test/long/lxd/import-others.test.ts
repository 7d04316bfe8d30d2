import assert from 'node:assert/strict';
import { mkdir, stat, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { fillRootfs } from '../../../scripts/build-image.ts';
import { buildBusyboxMachine } from '../../../scripts/build-machine-image.ts';
import { instances, storageVolumes } from '../../../src/api/generated/resources.ts';
import { formatYaml } from '../../../src/cli/shared/yaml.ts';
import { useTestCluster } from '../../support/cluster.ts';
import { describeOddFiles, writeOddFiles } from '../../support/disks/odd-files.ts';
import { useImports } from '../../support/workloads/imports.ts';
import { driveMachine } from '../../support/workloads/machines.ts';
import { prepareMoves } from '../../support/workloads/moves.ts';

const pctConfig = `arch: amd64
cores: 1
hostname: shop.example.org
memory: 128
net0: name=eth0,bridge=vmbr0,firewall=1,hwaddr=BC:24:11:AA:BB:CC,ip=dhcp,type=veth
ostype: unmanaged
rootfs: local-lvm:vm-100-disk-0,size=8G
unprivileged: 1
`;

/** Proxmox is not in Debian, and LXD makes no machine without KVM: these archives are packed here as those programs do. */
describe('long: importing dumps, root file systems and disks', function () {
  this.timeout(400_000);
  const cluster = useTestCluster({ name: 'imports', members: 1, prepare: prepareMoves });
  const { muster, attempt, inside, at, sh, findRoot, leavesNothing } = useImports(cluster);
  const fails = (line: string, why: RegExp) =>
    leavesNothing(async (env) => assert.match((await attempt(line, '', env)).stderr, why));

  before(async () => {
    await mkdir(at('dump/etc/vzdump'), { recursive: true });
    await writeFile(at('dump/etc/vzdump/pct.conf'), pctConfig);
    await fillRootfs(at('root'));
    await writeOddFiles(at('root'));
    await sh(`tar -cpf dump.tar --sparse --numeric-owner --acls --xattrs '--xattrs-include=user.*' \\
      --xattrs-include=security.capability -C dump ./etc/vzdump/pct.conf -C ../root ./`);
  });

  for (const compress of ['cat', 'gzip', 'lzop', 'zstd']) {
    it(`runs the dump of a container that went through ${compress}`, async () => {
      await sh(`${compress} <dump.tar >vzdump-lxc-100`);
      assert.match(await muster('import ~/vzdump-lxc-100 --storage fast'), /Not supported: net0: firewall=1/);
      assert.equal(await describeOddFiles(await findRoot('shop')), await describeOddFiles(at('root')));
      assert.deepEqual((await cluster().get(instances, 'shop')).spec.resources, {
        cpus: 1,
        memory: '128Mi',
      });
      await muster('start shop');
      assert.equal(
        await inside('shop', '[ ! -e /etc/vzdump ] && cat /sys/class/net/eth0/address'),
        'bc:24:11:aa:bb:cc',
      );
      await muster('delete shop --force');
    });
  }

  it('runs a root file system, and makes a volume of any tarball', async () => {
    await sh('tar -czf Plain_Root.tar.gz --sparse -C root .; tar -cf files.tar -C root/odd large');
    await muster('import ~/Plain_Root.tar.gz');
    await muster('start plain-root');
    assert.equal(await inside('plain-root', 'stat -c %u:%g:%a:%h /odd/owned'), '1000:2000:4750:2');
    await fails('import ~/files.tar', /no top-level bin or sbin/);
    await muster('volume import local ~/files.tar');
    await sh(`cmp root/odd/large ${(await cluster().get(storageVolumes, 'files')).status?.path ?? ''}/large`);
  });

  it('cleans up if the import fails on the member', async () => {
    await sh('tar -cf alien.tar --owner=4000000000 -C root bin');
    await fails('import ~/alien.tar', /muster: alien: .*; everything that was created has been removed/s);
  });

  describe('disks', () => {
    before(async () => {
      await buildBusyboxMachine(at('guest.qcow2'));
      await sh(`qemu-img convert -O raw guest.qcow2 guest.raw
        head -c 1M guest.raw >small.raw; truncate -s 40M small.raw; echo end >>small.raw; truncate -s 48M small.raw`);
    });

    for (const [format, make] of [
      ['raw', 'cp small.raw disk'],
      ['raw in xz', 'xz -0 <small.raw >disk'],
      ['qcow2 in gzip', 'qemu-img convert -O qcow2 small.raw plain; gzip <plain >disk'],
      ['vmdk', 'qemu-img convert -O vmdk small.raw disk'],
      ['vmdk for streaming', 'qemu-img convert -O vmdk -o subformat=streamOptimized small.raw disk'],
      ['vhdx', 'qemu-img convert -O vhdx small.raw disk'],
      ['vdi', 'qemu-img convert -O vdi small.raw disk'],
    ] as const) {
      it(`makes a VM of ${format}`, async () => {
        await sh(`rm -f disk; ${make}`);
        await muster('import ~/disk');
        const disk = path.join(await findRoot('disk', 'local'), 'root.img');
        await sh(`cmp -n 48M small.raw ${disk}`);
        assert((await stat(disk)).blocks * 512 < 4 * 1024 ** 2);
        await muster('delete disk');
      });
    }

    it('refuses a disk that refers to another file', async () => {
      await sh(`qemu-img create -q -f qcow2 -F raw -b "$PWD/small.raw" backed.qcow2
        qemu-img convert -O vmdk small.raw base.vmdk; qemu-img create -q -f vmdk -F vmdk -b "$PWD/base.vmdk" backed.vmdk
        qemu-img convert -O vmdk -o subformat=twoGbMaxExtentSparse small.raw split.vmdk
        cp base.vmdk hollow.vmdk; head -c 8 /dev/zero | dd of=hollow.vmdk bs=1 seek=12 conv=notrunc status=none`);
      for (const file of ['backed.qcow2', 'backed.vmdk', 'hollow.vmdk'])
        await fails(`import ~/${file}`, /refers to a backing or data file/);
      await fails('import ~/split.vmdk', /not followed/);
      await fails('import ~/split-s001.vmdk', /everything that was created has been removed/);
    });

    it('boots the export of a VM with an index of version 2, and restores its snapshot', async () => {
      const root = { type: 'disk', path: '/', pool: 'default', size: '1GiB' };
      const instance = {
        architecture: 'x86_64',
        profiles: ['default'],
        config: { 'limits.memory': '256MiB' },
        devices: { root },
      };
      const config = { version: 2, instance, snapshots: [{ name: 'old' }] };
      await mkdir(at('backup/virtual-machine-snapshots/old'), { recursive: true });
      await writeFile(
        at('backup/index.yaml'),
        formatYaml({ name: 'guest', type: 'virtual-machine', snapshots: ['old'], config }),
      );
      await sh(`cp small.raw backup/virtual-machine-snapshots/old.img; cp guest.raw backup/virtual-machine.img
        mkdir backup/virtual-machine; touch backup/virtual-machine/qemu.nvram
        tar -c backup/index.yaml backup/virtual-machine-snapshots backup/virtual-machine backup/virtual-machine.img | zstd >machine`);
      assert.match(await muster('import ~/machine'), /Not supported: its UEFI variables/);
      const machine = driveMachine(cluster, 'guest');
      await machine.patch({ running: true });
      await machine.untilReady();
      assert.equal(await machine.sh('echo here'), 'here');
      await muster('stop guest --force');
      await muster('restore guest old');
      await sh(`cmp -n 48M small.raw ${await findRoot('guest', 'local')}/root.img`);
    });
  });
});
