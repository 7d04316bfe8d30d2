import assert from 'node:assert/strict';
import { useGuestHost } from '../support/guest/guest-host.ts';

const { image, run } = useGuestHost();
const dataDir = '/tmp/member';
const muster = (line: string): string =>
  run(`KUBECONFIG=${dataDir}/admin.kubeconfig /mnt/build/bin/muster ${line}`);

describe('a member with a pool on LVM', function () {
  this.bail(true);

  before(() => {
    run(`modprobe -a loop dm-mod veth bridge
      /mnt/build/bin/musterd init --data-dir ${dataDir} --name n1 --address 127.0.0.1:8443 --manifests /mnt/manifests/default >/tmp/log 2>&1 &
      timeout 300 sh -c 'until [ -d ${dataDir}/pools/local ]; do sleep 2; done' || { cat /tmp/log >&2; exit 1; }`);
  });

  it('runs a container', () => {
    muster('storage create thin lvm size=2GiB');
    muster(`image import ${image.path} --alias busybox`);
    muster('launch busybox web --storage thin');
    assert.match(
      muster('exec web -- sh -c "echo before >/letter; cat /proc/mounts"'),
      /^\/dev\/mapper\/muster_\S+ \/ ext4/m,
    );
  });

  it('goes back to a snapshot that was taken while it ran', () => {
    muster('snapshot web first');
    muster('exec web -- rm /letter');
    muster('restore web first');
    assert.equal(muster('exec web -- cat /letter'), 'before\n');
  });

  it('leaves nothing', () => {
    muster('delete web --force');
    muster('storage delete thin');
    run(`timeout 120 sh -c 'while [ -e ${dataDir}/pools/thin.img ]; do sleep 1; done'`);
    assert.equal(run('losetup; ls /dev/mapper'), 'control\n');
  });
});
