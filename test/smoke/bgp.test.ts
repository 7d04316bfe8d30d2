import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { secrets } from '../../src/api/builtin.ts';
import type { Network } from '../../src/api/generated/network.ts';
import { instances, members, networks } from '../../src/api/generated/resources.ts';
import type { KubernetesObject } from '../../src/api/meta.ts';
import type { Resource } from '../../src/api/resource.ts';
import { mixedFamiliesFlag } from '../../src/hostagent/bgp/bgp-speaker.ts';
import { buildObject, buildPlacedInstance, createSurroundings } from '../support/host/host-objects.ts';
import { createTestHost, eventually, type TestAgent, type TestHost } from '../support/host/test-host.ts';

// Without zebra it has no next hop for the other family, and would send updates that end the session.
const routerConfig = `route-map nothing deny 1
router bgp 65001
 bgp router-id 10.9.0.9
 no bgp ebgp-requires-policy
 no bgp network import-check
 neighbor 10.9.0.1 remote-as 65000
 neighbor 10.9.0.1 password sesame
 neighbor fd09::1 remote-as 65000
 address-family ipv4 unicast
  network 203.0.113.0/24
  neighbor fd09::1 route-map nothing out
 address-family ipv6 unicast
  neighbor 10.9.0.1 activate
  neighbor 10.9.0.1 route-map nothing out
  neighbor fd09::1 activate
`;

interface Rib {
  readonly routes?: Record<
    string,
    readonly { readonly peerId: string; readonly nexthops: readonly { readonly ip: string }[] }[]
  >;
}

describe('smoke: BGP, against a router of FRR', function () {
  this.timeout(120_000);
  let host: TestHost;
  let router: TestHost;
  let agent: TestAgent;
  const peer = { address: '10.9.0.9', asn: 65_001, passwordKey: 'top' };
  const ask = (line: string): unknown =>
    JSON.parse(
      router
        .run('vtysh', '--vty_socket', router.dataDir, '-d', 'bgpd', '-c', `${line} json`)
        .replace(/^[^{]*/, ''),
    );
  const learnt = (): string =>
    ['ipv4', 'ipv6']
      .flatMap((family) => Object.entries((ask(`show bgp ${family} unicast`) as Rib).routes ?? {}))
      .flatMap(([prefix, paths]) =>
        paths
          .filter(({ peerId }) => peerId !== '(unspec)')
          .map(({ peerId, nexthops }) => `${prefix} via ${nexthops[0]?.ip ?? ''} from ${peerId}`),
      )
      .toSorted()
      .join('\n');
  const untilLearnt = (...lines: readonly string[]) =>
    eventually(learnt, (seen) => seen === lines.toSorted().join('\n'), 40_000);
  const sessionCount = (): number =>
    (ask('show bgp neighbors 10.9.0.1') as Record<string, { connectionsEstablished: number }>)['10.9.0.1']
      ?.connectionsEstablished ?? 0;
  const create = (resource: Resource<KubernetesObject>, object: KubernetesObject) =>
    agent.ask({ verb: 'create', resource, object });
  const patch = (resource: Resource<KubernetesObject>, name: string, spec: object) =>
    agent.ask({
      verb: 'patch',
      resource,
      name: { name, ...(resource === instances && { namespace: 'default' }) },
      patch: { spec },
    });
  const untilSessions = (name: string, wanted: RegExp) =>
    eventually(
      async () =>
        JSON.stringify(
          ((await agent.ask({ verb: 'get', resource: networks, name: { name } })) as Network).status
            ?.members ?? [],
        ),
      (seen) => wanted.test(seen),
      40_000,
    );
  const speakerPid = (): number => Number(readFileSync(join(host.dataDir, 'bgp', 'bgpd.pid'), 'utf8'));
  const subnet = '10.91.9.0/24 via 10.9.0.1 from 10.9.0.1';
  const ofInstance = ['192.0.2.5/32', '198.51.100.0/28'].map(
    (prefix) => `${prefix} via 10.9.0.7 from 10.9.0.1`,
  );
  const overIpv6 = '2001:db8::5/128 via fd09::1 from fd09::1';

  before(async () => {
    [host, router] = await Promise.all([createTestHost('bgp'), createTestHost('router')]);
    host.run(
      'ip',
      'link',
      'add',
      'wire0',
      'type',
      'veth',
      'peer',
      'name',
      'wire0',
      'netns',
      router.namespace,
    );
    for (const [end, last] of [
      [host, 1],
      [router, 9],
    ] as const)
      end.run(
        'sh',
        '-ec',
        `ip addr add 10.9.0.${last}/24 dev wire0; ip addr add fd09::${last}/64 dev wire0 nodad; ip link set wire0 up`,
      );
    const config = join(router.dataDir, 'bgpd.conf');
    writeFileSync(config, routerConfig);
    const words = [
      '-d',
      '-Z',
      '-n',
      '-S',
      '-P0',
      '-f',
      config,
      '-i',
      `${config}.pid`,
      '--vty_socket',
      router.dataDir,
    ];
    if (router.run('/usr/lib/frr/bgpd', '--help').includes(mixedFamiliesFlag)) words.push(mixedFamiliesFlag);
    execFileSync('nsenter', [`--net=/run/netns/${router.namespace}`, '/usr/lib/frr/bgpd', ...words], {
      stdio: 'ignore',
    });
    agent = await host.startAgent();
    await createSurroundings(agent, '10.91.9.1/24');
  });

  after(() => {
    host.dispose();
    router.dispose();
  });

  it('reports a missing BGP password, and announces a subnet without NAT once the password exists', async () => {
    await patch(networks, 'muster0', { ipv4: { nat: false }, bgp: { asn: 65_000, peers: [peer] } });
    await untilSessions('muster0', /"Failed".*needs the key top/);
    const metadata = { name: 'bgp-passwords', namespace: 'muster-system' };
    await create(secrets, {
      apiVersion: 'v1',
      kind: 'Secret',
      metadata,
      data: { top: btoa('sesame\n') },
    });
    await untilLearnt(subnet);
    await untilSessions('muster0', /"10.9.0.9","state":"Established"/);
    assert.doesNotMatch(host.run('ip', 'route'), /203\.0\.113/);
    assert.doesNotMatch(readFileSync(join(host.dataDir, 'records', 'bgp.json'), 'utf8'), /sesame/);
  });

  it('announces the addresses and external routes of a routed NIC while it runs, each to the peers of its network', async () => {
    const spec = {
      type: 'routed',
      grants: [{ instances: ['*'], routes: ['192.0.2.0/24', '198.51.100.0/24', '2001:db8::/64'] }],
      bgp: { asn: 65_000, routes: ['198.51.100.0/25'], peers: [peer, { address: 'FD09:0::9', asn: 65_001 }] },
      members: [{ name: 'm1', bgp: { ipv4NextHop: '10.9.0.7' } }],
    };
    await create(networks, buildObject('Network', 'near', { spec }));
    const nic = {
      network: 'near',
      ipv4Address: '192.0.2.5',
      ipv6Address: '2001:db8::5',
      ipv4Routes: ['198.51.100.0/28', '198.51.100.128/28'],
    };
    await create(instances, buildPlacedInstance('web', { devices: { eth0: { type: 'nic', nic } } }));
    await untilSessions('near', /"fd09::9","state":"Established"/);
    await untilLearnt(
      subnet,
      overIpv6,
      ...ofInstance,
      ...ofInstance.map((line) => line.replace(/10.9.0.1$/, 'fd09::1')),
    );
    await patch(networks, 'near', { bgp: { peers: [peer] } });
    await untilLearnt(subnet, ...ofInstance);
  });

  it('continues while the agent is dead, and keeps its session through all changes', async () => {
    const pid = speakerPid();
    await agent.kill();
    await untilLearnt(subnet, ...ofInstance);
    agent = await host.startAgent();
    await patch(members, 'm1', { evacuated: true });
    await untilLearnt(...ofInstance);
    await patch(members, 'm1', { evacuated: false });
    await patch(instances, 'web', { running: false, boot: { stopSeconds: 0 } });
    await untilLearnt(subnet);
    assert.deepEqual([speakerPid(), sessionCount()], [pid, 1]);
  });

  it('comes back after it was killed, and leaves nothing when no network names a peer', async () => {
    process.kill(speakerPid(), 'SIGKILL');
    await eventually(sessionCount, (count) => count === 2, 40_000);
    await untilLearnt(subnet);
    for (const name of ['muster0', 'near']) await patch(networks, name, { bgp: null });
    await untilLearnt();
    await eventually(
      () => existsSync(join(host.dataDir, 'bgp')),
      (isThere) => !isThere,
    );
    assert.deepEqual(
      host.findLeftovers().filter((line) => line.includes('bgpd')),
      [],
    );
    await untilSessions('muster0', /^(?!.*bgpPeers)/);
  });
});
