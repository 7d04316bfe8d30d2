import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import path from 'node:path';

import { waitUntilServing } from '../../scripts/lab/wait-until-serving.ts';
import { clusters, members } from '../../src/api/generated/resources.ts';
import { runMuster, tryMuster } from '../support/clients/run-muster.ts';
import { clusterTimeoutMs, useTestCluster } from '../support/cluster.ts';
import { eventually } from '../support/eventually.ts';
import { applyImage } from '../support/workloads/instances.ts';
import {
  applyNetwork,
  launchGuests,
  reaches,
  untilReaches,
  type Guest,
} from '../support/workloads/networks.ts';

const marker = 'MUSTERED';

describe('smoke: encrypted tunnels', function () {
  this.timeout(clusterTimeoutMs);
  this.bail(true); // each case continues where the one before it ended
  const cluster = useTestCluster({ name: 'wguard', members: 3, prepare: applyImage });
  const muster = (line: string) => runMuster(cluster(), line.split(' '));
  const attempt = (line: string, input = '') => tryMuster(cluster(), line.split(' '), { input });
  const onHost = async (index: number, script: string): Promise<string> => {
    const { code, stderr, stdout } = await cluster().onHost(cluster().lab.member(index), [
      'sh',
      '-ec',
      script,
    ]);
    assert.equal(code, 0, stderr);
    return stdout;
  };
  const killWireGuardGo = (index: number) =>
    onHost(
      index,
      `for pid in $(ip netns pids ${cluster().lab.member(index).namespace}); do
         ! grep -qsx wireguard-go /proc/$pid/comm || kill -9 $pid; done`,
    );
  let [web, db] = [] as unknown as [Guest, Guest];

  /** Returns what n2's own link has carried while both instances sent the marker, and `work` ran. */
  async function capture(work: () => Promise<void>): Promise<string> {
    const file = path.join(cluster().directory, 'capture');
    const pid = await onHost(
      2,
      `tcpdump -i eth0 -U --immediate-mode -w - udp >${file} 2>${file}.log & echo $!`,
    );
    const state = { isOver: false };
    const send = (from: Guest, to: Guest) =>
      from.runOurs('ping', '-c3', '-i0.1', '-W0.3', `-p${Buffer.from(marker).toString('hex')}`, to.address);
    await eventually('tcpdump', 20_000, async () =>
      assert.match(await readFile(`${file}.log`, 'utf8'), /listening/),
    );
    const sending = (async () => {
      while (!state.isOver) await Promise.all([send(web, db), send(db, web)]);
    })();
    try {
      await work();
      await send(web, db);
    } finally {
      state.isOver = true;
      await sending;
      process.kill(Number(pid));
    }
    const text = await readFile(file, 'latin1');
    assert(text.length > 500, 'the capture is empty');
    return text;
  }

  it('exposes a test payload in clear text on the underlay when encryption is off', async () => {
    await applyNetwork(cluster(), 'fabric', { type: 'bridge', bridge: { mode: 'vxlan' } });
    const nic = { network: 'fabric' };
    [web, db] = await launchGuests(cluster(), [
      { name: 'web', member: 'n1', nic },
      { name: 'db', member: 'n2', nic },
    ]);
    assert((await capture(() => untilReaches(web, db.address, 60_000))).includes(marker));
  });

  it('plans the change, lowers the MTU, and refuses OVN', async () => {
    const spec = { tunnelEncryption: 'wireguard' };
    const object = { apiVersion: clusters.apiVersion, kind: 'Cluster', metadata: { name: 'cluster' }, spec };
    assert.match(
      (await attempt('plan -f -', JSON.stringify(object))).stdout,
      /network fabric is interrupted.*1450 to 1390/,
    );
    // A tunnel of a network that the cluster does not know.
    await onHost(
      1,
      'ip link add mtunknown type vxlan id 7 dstport 4789; ip link set mtunknown alias muster-tunnel:0',
    );
    await muster('cluster set cluster.tunnel_encryption=wireguard');
    await eventually('its removal', 60_000, async () =>
      assert.doesNotMatch(await onHost(1, 'ip link'), /mtunknown/),
    );
    for (const guest of [web, db])
      await eventually('the MTU', 60_000, async () =>
        assert.match((await guest.run('ip link show eth0')).stdout, /mtu 1390/),
      );
    await untilReaches(web, `-s 1362 ${db.address}`, 60_000);
    assert.match(
      (await attempt('network create virtual --type ovn')).stderr,
      /type ovn, whose tunnels cannot be encrypted/,
    );
  });

  it('never exposes a test payload when encryption is on, even while a member and its WireGuard restart', async () => {
    const text = await capture(async () => {
      const member = cluster().lab.member(2);
      await cluster().kill(member);
      await untilReaches(web, db.address);
      await killWireGuardGo(2);
      await onHost(
        2,
        'ip -o link | grep -o "muster_wg[0-9a-f]*" | xargs -rn1 ip link delete || true; nft flush ruleset',
      );
      assert.equal(await reaches(db, web.address), false);
      await cluster().lab.start(member);
      await waitUntilServing(member);
      await untilReaches(web, db.address, 60_000);
    });
    assert(!text.includes(marker));
  });

  it('accepts no tunnel packet in clear text, even from the address of a member', async () => {
    const tunnel = /vxlan id (\d+)/.exec(await onHost(3, 'ip -d link show type vxlan'))?.[1] ?? assert.fail();
    const frame = `08000000${Number(tunnel).toString(16).padStart(6, '0')}00ffffffffffff020000000077${'88b5'.padEnd(100, '0')}`;
    const { wireGuardPeers = [] } = (await cluster().get(clusters, 'cluster')).status ?? {};
    const sendTo = (address = '') =>
      onHost(
        3,
        `python3 -c "import socket; socket.socket(2, 2).sendto(bytes.fromhex('${frame}'), ('${address}', 4789))"`,
      );
    const hasLearned = async () => (await onHost(2, 'bridge fdb show')).includes('02:00:00:00:00:77');
    await assert.rejects(sendTo(cluster().lab.member(2).ipAddress), /Operation not permitted/);
    // Its musterd is paused, because it would restore the chain at once.
    const { pid } = await cluster().pidOf(cluster().lab.member(3));
    process.kill(pid, 'SIGSTOP');
    try {
      await onHost(3, 'nft flush chain inet muster.fabric output');
      await sendTo(cluster().lab.member(2).ipAddress);
    } finally {
      process.kill(pid, 'SIGCONT');
    }
    await untilReaches(web, db.address);
    assert.equal(await hasLearned(), false);
    await eventually('the same frame through WireGuard', 60_000, async () => {
      await sendTo(wireGuardPeers.find(({ member }) => member === 'n2')?.address);
      assert(await hasLearned());
    });
  });

  it('keeps private keys out of the API, and locks a removed member out', async () => {
    const { wireGuardKey = '' } = (await cluster().get(members, 'n3')).status ?? {};
    const show = (index: number, what: string) =>
      onHost(index, `wg show "$(ip -o link | grep -o 'muster_wg[0-9a-f]*')" ${what}`);
    const privateKey = (await show(3, 'private-key')).trim();
    assert(!(await cluster().kubectl(['get', 'muster,secrets', '-A', '-o', 'json'])).includes(privateKey));
    assert((await show(1, 'peers')).includes(wireGuardKey));
    await cluster().kill(cluster().lab.member(3));
    await eventually('the removal', 90_000, () => muster('cluster remove n3 --force --yes'));
    for (const index of [1, 2])
      await eventually('the lockout', 60_000, async () =>
        assert(!(await show(index, 'peers')).includes(wireGuardKey)),
      );
    await untilReaches(web, db.address);
  });

  it('returns to clear text, and removes its interface and key', async () => {
    await muster('cluster unset cluster.tunnel_encryption');
    await eventually('the removal', 60_000, async () => {
      const left = await onHost(
        1,
        `ip -o link; nft list tables; ls ${cluster().lab.member(1).dataDirectory}`,
      );
      assert.doesNotMatch(left, /muster_wg|wireguard/);
    });
    assert((await capture(() => untilReaches(web, db.address, 60_000))).includes(marker));
  });
});
