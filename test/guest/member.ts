import assert from 'node:assert/strict';
import { useGuestHost } from '../support/guest/guest-host.ts';
import { installZfs } from '../support/guest/zfs-host.ts';

const guest = useGuestHost();
const { image, run } = guest;
const dataDir = '/tmp/member';
const muster = (line: string): string =>
  run(`KUBECONFIG=${dataDir}/admin.kubeconfig /mnt/build/bin/muster ${line}`);

before(() => {
  installZfs(guest);
  run(`modprobe -a loop dm-mod veth bridge
      /mnt/build/bin/musterd init --data-dir ${dataDir} --name n1 --address 127.0.0.1:8443 --manifests /mnt/manifests/default >/tmp/log 2>&1 &
      timeout 300 sh -c 'until [ -d ${dataDir}/pools/local ]; do sleep 2; done' || { cat /tmp/log >&2; exit 1; }`);
  muster(`image import ${image.path} --alias busybox`);
});

for (const [pool, words, root] of [
  ['thin', 'lvm', /^\/dev\/mapper\/muster_\S+ \/ ext4/m],
  ['datasets', 'zfs', /^muster-datasets\/\S+ \/ zfs/m],
  ['zvols', 'zfs volume.zfs.block_mode=true volume.size=1GiB', /^\/dev\/zd\d+ \/ ext4/m],
] as const) {
  describe(`a member with a pool on ${words}`, function () {
    this.bail(true);

    it('runs a container', () => {
      muster(`storage create ${pool} ${words} size=2GiB`);
      muster(`launch busybox web --storage ${pool}`);
      assert.match(muster('exec web -- sh -c "echo before >/letter; cat /proc/mounts"'), root);
    });

    it('goes back to a snapshot that was taken while it ran', () => {
      muster('snapshot web first');
      muster('exec web -- rm /letter');
      muster('restore web first');
      assert.equal(muster('exec web -- cat /letter'), 'before\n');
    });

    it('leaves nothing', () => {
      muster('delete web --force');
      muster(`storage delete ${pool}`);
      run(`timeout 120 sh -c 'while [ -e ${dataDir}/pools/${pool}.img ]; do sleep 1; done'`);
      assert.equal(run('losetup; zpool list -H; ls /dev/mapper'), 'control\n');
    });
  });
}
