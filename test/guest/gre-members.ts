import assert from 'node:assert/strict';
import { useGuestHost } from '../support/guest/guest-host.ts';

const { image, run } = useGuestHost();
const musterd = (number: number, line: string): string =>
  `nsenter --net=/run/netns/n${number} /mnt/build/bin/musterd ${line} --data-dir /tmp/n${number}`;
// lxc starts in a fiftieth of the time that muster needs.
const lxc = (line: string): string =>
  run(`HOME=/tmp LXD_DIR=/tmp/n1/lxd /mnt/build/lxd/usr/bin/lxc ${line} </dev/null`);

function startMember(number: number, line: string): void {
  run(`${musterd(number, line)} --address 192.0.2.${number}:8443 >/tmp/log${number} 2>&1 &
    timeout 300 sh -c 'until [ -d /tmp/n${number}/pools/local ]; do sleep 2; done' || { cat /tmp/log${number} >&2; exit 1; }`);
}

describe('two members with a GRE network', () => {
  it('connects instances on both members', () => {
    run(`modprobe -a veth bridge ip_gre; ip netns add n1; ip netns add n2
      ip -n n1 link add eth0 type veth peer name eth0 netns n2
      for n in 1 2; do ip -n n$n addr add 192.0.2.$n/24 dev eth0; ip -n n$n link set eth0 up; ip -n n$n link set lo up; done`);
    startMember(1, 'init --name n1 --manifests /mnt/manifests/default');
    startMember(2, `join --token ${run(musterd(1, 'token n2')).trim()}`);
    lxc(`image import ${image.path} --alias busybox`);
    run(
      'KUBECONFIG=/tmp/n1/admin.kubeconfig nsenter --net=/run/netns/n1 /mnt/build/bin/muster network create fabric bridge.mode=gre',
    );
    lxc('launch busybox web --network fabric --target n1');
    lxc('launch busybox db --network fabric --target n2');
    const ping = 'for try in $(seq 60); do ping -c1 -W2 -s1430 db && exit; sleep 1; done; exit 1';
    assert.match(lxc(`exec web -- sh -c '${ping}'`), /1438 bytes from/);
    assert.match(run('ip -n n1 -d link show type gretap'), /remote 192\.0\.2\.2 local 192\.0\.2\.1/);
  });
});
