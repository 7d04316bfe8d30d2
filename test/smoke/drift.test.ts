import assert from 'node:assert/strict';
import { readFileSync, statSync } from 'node:fs';
import { findCondition } from '../../src/api/conditions.ts';
import { instances, networks } from '../../src/api/generated/resources.ts';
import { usePrompt } from '../support/clients/prompt.ts';
import { clusterTimeoutMs, useTestCluster } from '../support/cluster.ts';
import { checkDrift } from '../support/drift/check-drift.ts';
import { type HostFacts, listHostFacts, runOnHost, describeFirstHost } from '../support/drift/host-facts.ts';
import { eventually } from '../support/eventually.ts';
import { applyImage } from '../support/workloads/instances.ts';
import { applyNetwork } from '../support/workloads/networks.ts';

describe('smoke: configuration drift on a host', function () {
  this.timeout(2 * clusterTimeoutMs);
  this.bail(true); // each case continues from the previous one
  const cluster = useTestCluster({ name: 'drift', members: 2, prepare: applyImage });
  const { attempt, inside, muster } = usePrompt(cluster);
  const host = () => describeFirstHost(cluster());
  const onHost = (script: string, member = 1) => runOnHost(cluster(), script, member);
  const untilEvent = (target: string, wanted: RegExp) =>
    eventually(`the Event of ${target}`, 60_000, async () =>
      assert.match(await cluster().kubectl(['events', '--for', target]), wanted),
    );
  const untilNetworkSays = (wanted: RegExp) =>
    eventually('the status of the network', 60_000, async () =>
      assert.match(
        findCondition((await cluster().get(networks, 'wide')).status, 'Ready')?.message ?? '',
        wanted,
      ),
    );
  const patchNetwork = (spec: object) =>
    cluster().kubectl(['patch', 'network', 'wide', '--type=merge', '-p', JSON.stringify({ spec })]);
  let before: HostFacts;

  it('restores all host configuration that belongs to a network, an ACL and an instance', async () => {
    before = await listHostFacts(host(), []);
    await applyNetwork(cluster(), 'wide', { type: 'bridge', bridge: { mode: 'vxlan' } });
    await cluster().apply({
      apiVersion: networks.apiVersion,
      kind: 'NetworkACL',
      metadata: { name: 'closed' },
      spec: { instanceSelector: {}, ingress: { defaultAction: 'Drop' } },
    });
    await muster('launch busybox db --network wide --target n1');
    const ran = await checkDrift(host(), { before, guests: ['db'] });
    for (const kind of [
      'nft flush chain',
      'route delete',
      'fdb delete',
      'accept_ra',
      'pids.max',
      'kill',
      'nomaster',
    ])
      assert(ran.join().includes(kind), `the test found no case with ${kind}`);
    await untilEvent('network/wide', /Warning +Repaired .* nftables/);
    await untilEvent('instance/db', /Warning +Repaired .* the bridge of/);
    await muster('restart --force db');
  });

  it('lets no packet of a forbidden stream pass during flushes, repairs and a kill of musterd', async () => {
    const member = cluster().lab.member(1);
    const countPings = async () => (await muster('exec db -- cat /proc/net/snmp')).match(/^Icmp: \d+/m)?.[0];
    const address = await eventually('its address', 60_000, async () => {
      const { status } = await cluster().get(instances, 'db');
      return status?.addresses?.find((one) => one.address.includes('.'))?.address ?? assert.fail('none');
    });
    const received = await countPings();
    const pid = await onHost(`ping -q -i 0.002 -w 200 ${address} >/dev/null 2>&1 & echo $!`);
    const untilRestored = () =>
      eventually('its rules', 90_000, async () =>
        assert.match(await onHost('nft list tables'), /wide_permit/),
      );
    try {
      for (let round = 0; round < 3; round += 1) {
        await onHost('nft flush ruleset');
        await untilRestored();
      }
      await cluster().kill(member);
      await onHost('nft flush ruleset; sleep 1');
      await cluster().lab.start(member);
      await untilRestored();
    } finally {
      await onHost(`kill ${pid.trim()}`);
    }
    await eventually('the count', 60_000, async () => assert.equal(await countPings(), received));
    assert(received !== undefined);
  });

  it('restores the rules and the ports while another step of the network fails', async () => {
    await patchNetwork({ members: [{ name: 'n1', externalInterfaces: ['missing0'] }] });
    await untilNetworkSays(/missing0/);
    await checkDrift(host(), { before, only: /^(table|interface|process) | has master /, reporter: 'db' });
    await patchNetwork({ members: null });
    await muster('delete --force --purge db');
    await cluster().kubectl(['delete', 'networkacl', 'closed']);
  });

  it('reports the members and port of a tunnel when a firewall drops all packets, or only full-MTU packets', async () => {
    const filter = (rule: string) =>
      onHost(
        `nft 'table inet host; flush table inet host; table inet host { chain input { type filter hook input priority 0; ${rule}; }; }'`,
        2,
      );
    await filter('udp dport 4789 drop');
    // A change of the network has its tunnels probed at once.
    await patchNetwork({ dns: { domain: 'probed' } });
    await untilNetworkSays(/tunnel from n1 to n2 does not work: .* UDP port 4789/);
    await filter('udp dport 4789 meta length > 1400 drop');
    await untilNetworkSays(/packets of 1450 bytes are lost/);
    await onHost('nft delete table inet host', 2);
    await untilNetworkSays(/created on 2 members/);
  });

  it('reports an instance whose host bridge is gone, and connects it to the new one', async () => {
    const addBridge = 'ip link add br0 up type bridge && ip addr add 192.0.2.1/24 dev br0';
    for (const member of [1, 2]) await onHost(addBridge, member);
    await muster('network create lan --type host-bridge parent=br0');
    await muster('launch busybox web --network lan --target n1');
    await inside('web', 'ip addr add 192.0.2.5/24 dev eth0');
    await onHost('ip link delete br0');
    await untilEvent('instance/web', /NotServing .* its host lacks interface br0/);
    await onHost(addBridge);
    await eventually('its gateway', 20_000, () => inside('web', 'ping -c1 -W1 192.0.2.1'));
    await untilEvent('instance/web', /serves again/);
  });

  it('reports an OOM kill and a full volume, and lists the address of the NIC first', async () => {
    await muster('storage create small btrfs size=300MiB');
    await muster('volume create small data size=16MiB --target n1');
    await muster('launch busybox app --target n1 -c limits.memory=48MiB -v data:/data');
    await inside('app', 'ip link add docker0 type bridge && ip addr add 172.17.0.1/16 dev docker0');
    await inside(
      'app',
      'dd if=/dev/zero of=/dev/null bs=200M count=1; head -c 15500000 /dev/urandom >/data/fill; sync',
    );
    const { addresses = [] } = await eventually('the condition', 90_000, async () => {
      const { status = {} } = await cluster().get(instances, 'app');
      assert.match(
        findCondition(status, 'Degraded')?.message ?? '',
        /has killed 1 of .* 48.*MiB .* its volume at \/data/,
      );
      return status;
    });
    assert.deepEqual([addresses[0]?.interface, addresses.at(-1)?.interface], ['eth0', 'docker0']);
    await untilEvent('instance/app', /Warning +OOMKilled/);
    const metrics = await cluster().kubectl(['get', '--raw', '/metrics']);
    assert.match(metrics, /^lxd_memory_OOM_kills_total\{name="app".* 1$/m);
    assert.match(metrics, /^lxd_filesystem_size_bytes\{name="app".*mountpoint="\/data"\} 16777216$/m);
    assert.match((await attempt('doctor')).stdout, /Instance default\/app .*out of memory/);
    assert.match(await muster('info app'), /out of memory/);
  });

  it('shows the output of a failed probe only to those who may exec', async () => {
    const readiness = { command: ['sh', '-c', 'echo pass$((6 * 7)) >&2; exit 2'] };
    await cluster().kubectl([
      'patch',
      'instance',
      'app',
      '--type=merge',
      '-p',
      JSON.stringify({ spec: { readiness } }),
    ]);
    await eventually('the output', 30_000, async () =>
      assert.match(await muster('log app --probes'), /exited with code 2\npass42/),
    );
    assert.doesNotMatch(await cluster().kubectl(['describe', 'instance', 'app']), /pass42/);
    await cluster().kubectl(['create', 'role', 'reader', '--verb=get', '--resource=instances/log']);
    await cluster().kubectl(['create', 'rolebinding', 'reader', '--role=reader', '--user=reader']);
    const path = `/apis/${instances.apiVersion}/namespaces/default/instances/app/log?probes=true`;
    assert.match(
      (await cluster().tryKubectl(['get', '--as=reader', '--raw', path])).stderr,
      /cannot create instances\/exec/,
    );
  });

  it('keeps its rules after a restart without a leader', async () => {
    await muster('launch busybox alone --target n2');
    const [first, second] = [1, 2].map((number) => cluster().lab.member(number));
    const listRules = async () => (await onHost('nft --stateless list ruleset', 2)).split('\n').toSorted();
    await Promise.all([first, second].map((member) => cluster().kill(member)));
    const rules = await listRules();
    assert.match(rules.join(), /table netdev muster/);
    const { size } = statSync(second.logFile);
    const started = cluster().lab.start(second);
    await eventually('its start', 60_000, () =>
      assert.match(
        readFileSync(second.logFile).subarray(size).toString(),
        /keeping the present nftables rules|the host agent started/,
      ),
    );
    await onHost('nft flush ruleset', 2);
    await eventually('its rules', 20_000, async () => assert.deepEqual(await listRules(), rules));
    await Promise.all([started, cluster().lab.start(first)]);
  });
});
