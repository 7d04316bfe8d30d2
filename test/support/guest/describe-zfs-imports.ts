import assert from 'node:assert/strict';
import { describeError } from '../../../src/base/describe-error.ts';
import { describeOddFiles, writeOddFiles } from '../disks/odd-files.ts';
import { repack } from '../disks/repack.ts';
import type { GuestHost } from './guest-host.ts';

/** The streams are made as LXD makes them: one for each snapshot, each against the one before. */
export function describeZfsImports({ run }: GuestHost): void {
  const pack = (dataset: string, type: string, [past, present]: readonly [string, string]): string =>
    run(`
      cd /tmp; rm -rf backup; mkdir -p backup/${past}
      echo '{name: web, type: ${type}, backend: zfs, optimized: true, snapshots: [old], config: {container: {}}}' >backup/index.yaml
      zfs send ${dataset}@old >backup/${past}/old.bin; zfs send -i @old ${dataset}@now >backup/${present}.bin
      tar -cf streams backup/index.yaml backup/${past} backup/${present}.bin`);
  before(() => {
    process.env['TMPDIR'] = '/tmp';
    run(
      'truncate -s 256M /tmp/theirs; zpool create -m /tmp/lxd -O acltype=posixacl -O xattr=sa theirs /tmp/theirs',
    );
  });
  afterEach(() => assert.doesNotMatch(run('zpool list -H; ls /tmp'), /muster-import/));

  it('receives a container with its snapshot', async () => {
    run('zfs create theirs/web');
    await writeOddFiles('/tmp/lxd/web/rootfs');
    run(
      'cd /tmp/lxd/web/rootfs; echo first >note; zfs snapshot theirs/web@old; echo second >note; zfs snapshot theirs/web@now',
    );
    pack('theirs/web', 'container', ['snapshots', 'container']);
    assert.deepEqual(await repack('/tmp/streams', '/tmp/web'), []);
    assert.equal(run('cat /tmp/web/old/note /tmp/web/now/note'), 'first\nsecond\n');
    assert.equal(await describeOddFiles('/tmp/web/now'), await describeOddFiles('/tmp/lxd/web/rootfs'));
  });

  it('receives a VM with its snapshot, and refuses its disk as a container', async () => {
    run(`
      zfs create -s -V 8M theirs/db; sleep 2
      for device in /dev/zd*; do [ "$(/lib/udev/zvol_id $device)" != theirs/db ] || break; done
      for name in old now; do echo $name | dd of=$device bs=1M seek=3 conv=fsync status=none; zfs snapshot theirs/db@$name; cp $device /tmp/$name.raw; done`);
    pack('theirs/db', 'virtual-machine', ['virtual-machine-snapshots', 'virtual-machine']);
    assert.deepEqual(await repack('/tmp/streams', '/tmp/db'), []);
    run('for name in old now; do cmp /tmp/$name.raw /tmp/db/$name/root.img; done');
    pack('theirs/db', 'container', ['snapshots', 'container']);
    assert.match(
      await repack('/tmp/streams', '/tmp/db').then(String, describeError),
      /block_mode|does not apply/,
    );
  });
}
