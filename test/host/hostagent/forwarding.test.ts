import assert from 'node:assert/strict';
import { ownFeatureLevels } from '../../../src/api/cluster/feature-level.ts';
import { isTrue } from '../../../src/api/conditions.ts';
import { clusters, instances, networks } from '../../../src/api/generated/resources.ts';
import { openTenants, type Running, type Tenants } from '../../support/host/tenants.ts';
import { eventually } from '../../support/host/test-host.ts';

const address = '10.91.172.10';
const nicInfo = (nic: object) => ({ type: 'nic', nic: { network: 'muster0', ...nic } });
const proxy = (listen: string, connect: string, nat = false) => ({
  type: 'proxy',
  proxy: { listen, connect, nat },
});

/** Routes, ranges of ports and nat, and that nobody gets another's packets by them. */
describe('host: what is forwarded to an instance', function () {
  this.timeout(90_000);
  let tenants: Tenants;
  let web: Running;
  /** On another network. */
  let far: Running;

  const patch = (namespace: string, name: string, spec: object) =>
    tenants.agent.ask({ verb: 'patch', resource: instances, name: { namespace, name }, patch: { spec } });
  const untilSays = (namespace: string, name: string, wanted: RegExp) =>
    tenants.until(namespace, name, ({ status }) => wanted.test(JSON.stringify(status?.conditions)));
  const plug = async (proxyDevice: object | null): Promise<void> => {
    await patch('blue', 'web', { devices: { door: proxyDevice } });
    await tenants.until(
      'blue',
      'web',
      ({ metadata, status }) =>
        isTrue(status, 'Ready') &&
        !isTrue(status, 'Reconciling') &&
        status?.observedGeneration === metadata.generation,
    );
  };
  const untilHost = (line: string, isRight: (said: string) => boolean) =>
    eventually(() => tenants.host.run('sh', '-c', line), isRight);
  /** Answers the port that was reached, and whom it saw. */
  const fetch = (from: Running, place: string): string =>
    tenants.within(from, 'sh', '-c', `timeout 5 wget -qO- http://${place}/cgi-bin/who 2>&1; true`).trim();
  const untilFetches = (from: Running, place: string, wanted: string) =>
    eventually(
      () => fetch(from, place),
      (said) => said === wanted,
    );

  before(async () => {
    const grants = [
      { instances: ['*'], routes: ['192.0.2.0/24', '2001:db8::/32', '10.0.0.0/8'] },
      { instances: ['blue/web'], maxPriority: 20, routes: ['10.91.172.222/32'] },
    ];
    const status = { ipv4Address: '10.91.172.1/24', ipv6Address: 'fd42:172::1/64' };
    tenants = await openTenants('forward', ['blue', 'red'], {
      spec: { type: 'bridge', ipv6: { address: status.ipv6Address }, grants },
      status,
    });
    await tenants.create(networks, 'muster1', {
      spec: { type: 'bridge', ipv4: { nat: false } },
      status: { ipv4Address: '10.91.173.1/24' },
    });
    const addresses = [
      'tcp:0.0.0.0:8000-8999',
      'udp:0.0.0.0:53',
      'udp:0.0.0.0:5000-5001',
      'tcp:[::]:8000',
      'tcp:127.0.0.1:8000',
    ];
    await tenants.create(clusters, 'cluster', {
      spec: { hostAccess: [{ instances: ['*'], addresses }] },
      status: { featureLevel: ownFeatureLevels.newest },
    });
    const eth0 = nicInfo({
      ipv4Address: address,
      ipv6Address: 'fd42:172::10',
      ipv4Routes: ['192.0.2.0/28', '10.91.172.222/32'],
      ipv6Routes: ['2001:db8:1::/64'],
      hostName: 'veth-web',
      priority: 17,
    });
    [web, far] = await Promise.all([
      tenants.startInstance('blue', 'web', { devices: { eth0 } }),
      tenants.startInstance('red', 'far', {
        devices: { eth0: nicInfo({ network: 'muster1' }) },
      }),
    ]);
    // Ready means that the addresses are there, also on a network that has only just been made.
    assert.equal(web.address, address);
    assert.ok(tenants.within(far, 'ip', 'address').includes(`inet ${far.address}/24`), far.address);
    const serve = `for port in 80 81; do
      mkdir -p /www$port/cgi-bin; cd /www$port
      printf '#!/bin/sh\\necho; echo %s $REMOTE_ADDR\\n' $port >cgi-bin/who; chmod +x cgi-bin/who
      httpd -p 0.0.0.0:$port
    done`;
    tenants.within(web, 'sh', '-c', serve);
  });

  after(() => {
    tenants.host.dispose();
  });

  it('routes subnets to a NIC, which may send from those and no others', async () => {
    for (const own of ['192.0.2.5/32', '192.0.2.99/32', '2001:db8:1::5/128'])
      tenants.within(web, 'ip', 'addr', 'add', own, 'dev', 'lo');
    await untilFetches(far, '192.0.2.5', `80 ${far.address}`);
    await untilHost('busybox ping -c1 -W1 2001:db8:1::5; true', (said) =>
      said.includes('1 packets received'),
    );
    tenants.host.run('ip', 'route', 'add', '192.0.2.99', 'via', address);
    assert.throws(() => tenants.host.run('busybox', 'ping', '-c1', '-W1', '192.0.2.99'));
  });

  it('lets a NIC use an additional, individually granted address of its own subnet', async () => {
    tenants.within(web, 'ip', 'addr', 'add', '10.91.172.222/32', 'dev', 'eth0');
    await untilFetches(far, '10.91.172.222', `80 ${far.address}`);
  });

  it('sets the name of the host-side interface, and the packet priority', () => {
    assert.match(tenants.host.run('ip', 'link', 'show', 'veth-web'), /master muster0/);
    tenants.host.run(
      'nft',
      'table ip probe { chain in { type filter hook input priority 0; meta priority "0:11" counter; }; }',
    );
    tenants.within(web, 'ping', '-c1', '-W20', '10.91.172.1');
    assert.match(tenants.host.run('nft', 'list table ip probe'), /packets [1-9]/);
  });

  for (const [what, nic, refusal] of [
    ['a route that is not granted', { ipv4Routes: ['192.0.2.0/23'] }, /not grant it the route 192.0.2.0\/23/],
    ['a part of another’s route', { ipv4Routes: ['192.0.2.4/30'] }, /already has a route to 192.0.2.0\/28/],
    [
      'a part of the host’s subnets',
      { ipv4Routes: ['10.91.173.128/26'] },
      /already has a route to 10.91.173.0\/24/,
    ],
    [
      'an address of its own subnet that only a wider grant covers',
      { ipv4Routes: ['10.91.172.10/32'] },
      /already has a route to 10.91.172.0\/24/,
    ],
    ['a priority that is not granted', { priority: 1 }, /not grant it the priority 1/],
    ['another’s name', { hostName: 'veth-web' }, /another interface of this member is called veth-web/],
  ] as const) {
    it(`refuses ${what}`, async () => {
      await patch('red', 'far', { devices: { eth1: nicInfo(nic) } });
      await untilSays('red', 'far', refusal);
      assert.match(
        tenants.host.run('ip', 'route', 'show', 'proto', '177'),
        /^192.0.2.0\/28 via 10.91.172.10 .*\n$/,
      );
      await patch('red', 'far', { devices: { eth1: null } });
    });
  }

  it("applies a running NIC's largest limits as the highest rate that the kernel takes", async () => {
    const setLimits = (limit: string | null) =>
      patch('red', 'far', { devices: { eth0: { nic: { egressLimit: limit, ingressLimit: limit } } } });
    await setLimits('999999Tbit');
    await untilHost('nft list ruleset', (said) => said.match(/limit rate over/g)?.length === 2);
    await setLimits(null);
    await untilHost('nft list ruleset', (said) => !said.includes('limit rate over'));
  });

  it('forwards a port range to a range of the same size, or to one port', async () => {
    await plug(proxy('tcp:0.0.0.0:8000-8001', 'tcp:127.0.0.1:80-81'));
    await untilFetches(far, '10.91.173.1:8000', '80 127.0.0.1');
    await untilFetches(far, '10.91.173.1:8001', '81 127.0.0.1');
    await plug(proxy('tcp:0.0.0.0:8000-8255', 'tcp:127.0.0.1:80'));
    await untilFetches(far, '10.91.173.1:8255', '80 127.0.0.1');
  });

  it('lets no client of a published port pass as local, also if its spec names loopback', async () => {
    tenants.within(web, 'httpd', '-p', '127.0.0.1:82', '-h', '/www80');
    tenants.within(web, 'httpd', '-p', `${address}:83`, '-h', '/www81');
    await plug({ type: 'proxy', proxy: { listen: 'tcp:0.0.0.0:8400-8403', connect: 'tcp:0.0.0.0:80-83' } });
    await untilFetches(far, '10.91.173.1:8400', '80 192.0.0.7');
    assert.doesNotMatch(fetch(far, '10.91.173.1:8402'), /^80 /);
    assert.equal(fetch(far, '10.91.173.1:8403'), '81 192.0.0.7');
    tenants.within(web, 'ip', 'route', 'del', 'local', '192.0.0.6/31', 'table', '255');
    assert.equal(fetch(far, '10.91.173.1:8400'), '80 192.0.0.7');

    const stored = { type: 'proxy', proxy: { listen: 'tcp:0.0.0.0:8444', connect: 'tcp:127.0.0.1:80' } };
    await patch('blue', 'web', { devices: { 'tcp-8444': stored } });
    await untilFetches(far, '10.91.173.1:8444', '80 192.0.0.7');
    const edited = { proxy: { listen: 'tcp:0.0.0.0:8445', bind: 'host' } };
    await patch('blue', 'web', { devices: { 'tcp-8444': edited } });
    await untilFetches(far, '10.91.173.1:8445', '80 192.0.0.7');
    await patch('blue', 'web', { devices: { 'tcp-8444': null } });

    await plug(proxy('tcp:0.0.0.0:8446', 'tcp:[::]:80'));
    await untilFetches(far, '10.91.173.1:8446', '80 192.0.0.7');
  });

  it('relays the answer of a UDP server that listens on all addresses to the client of a published port', async () => {
    await plug(proxy('udp:0.0.0.0:5000', 'udp:0.0.0.0:69'));
    const echo = `const s = dgram.createSocket('udp4', (_, from) => s.send(from.address, from.port, from.address, () => s.close()));
      s.bind(69)`;
    const ask = `const s = dgram.createSocket('udp4', (said) => (console.log(String(said)), process.exit()));
      setInterval(() => s.send('?', 5000, '127.0.0.1'), 100)`;
    const node = `timeout 30 ${process.execPath} -e`;
    const both = `nsenter -t ${web.pid} -n ${node} "$1" & ${node} "$2"`;
    assert.equal(tenants.host.run('sh', '-c', both, 'sh', echo, ask), '192.0.0.7\n');
  });

  it("resolves a NAT proxy's wildcard target to the NIC's address, and supports listening on loopback", async () => {
    await plug(proxy('tcp:0.0.0.0:8000', 'tcp:0.0.0.0:80', true));
    await untilFetches(far, '10.91.173.1:8000', `80 ${far.address}`);
    await plug(proxy('tcp:127.0.0.1:8000', 'tcp:0.0.0.0:81', true));
    await untilHost('busybox wget -qO- http://127.0.0.1:8000/cgi-bin/who; true', (said) =>
      said.includes(`81 ${address}`),
    );
  });

  it("keeps the client's address with nat, and does not capture routed traffic", async () => {
    await plug(proxy('tcp:0.0.0.0:8000-8001', `tcp:${address}:80-81`, true));
    await untilFetches(far, '10.91.173.1:8001', `81 ${far.address}`);
    await untilFetches(web, '10.91.172.1:8000', `80 ${address}`);
    assert.match(fetch(far, '192.0.2.5:8001'), /refused/);
  });

  for (const [what, proxyDevice, refusal] of [
    [
      'ports beyond the grant',
      proxy('tcp:0.0.0.0:8999-9000', 'tcp:127.0.0.1:80'),
      /not allow red\/far the address/,
    ],
    ['ranges of two sizes', proxy('tcp:0.0.0.0:8500-8502', 'tcp:127.0.0.1:80-81'), /one port or as many/],
    [
      'nat to another’s address',
      proxy('tcp:0.0.0.0:8500', `tcp:${address}:80`, true),
      /one of the instance's NICs/,
    ],
    [
      'a port that another has by nat',
      proxy('tcp:0.0.0.0:8001', 'tcp:127.0.0.1:80'),
      /8001: Address already in use/,
    ],
    ['a udp port of the host', proxy('udp:0.0.0.0:53', 'udp:127.0.0.1:53'), /53: Address already in use/],
  ] as const) {
    it(`refuses ${what}`, async () => {
      await patch('red', 'far', { devices: { door: proxyDevice } });
      await untilSays('red', 'far', refusal);
      await patch('red', 'far', { devices: { door: null } });
    });
  }

  /** Has `far` reserve an address on its own network, and asks for nat to it. */
  const aimAt = (ipv4Address: string) =>
    patch('red', 'far', {
      devices: {
        eth0: nicInfo({ network: 'muster1', ipv4Address }),
        door: proxy('tcp:0.0.0.0:8600', `tcp:${ipv4Address}:80`, true),
      },
    });

  it('refuses a NAT proxy to an address that a NIC reserves while another instance holds it', async () => {
    const near = await tenants.startInstance('blue', 'near', {
      devices: { eth0: nicInfo({ network: 'muster1' }) },
    });
    // The controller refuses this address to instances on other members.
    await tenants.until('blue', 'near', ({ status }) =>
      (status?.assignedAddresses ?? []).some(({ address }) => address === `muster1/${near.address}`),
    );
    await aimAt(near.address);
    await untilSays('red', 'far', /another instance on this member has it/);
    assert.doesNotMatch(tenants.host.run('nft', 'list ruleset'), /8600 : /);
  });

  for (const [when, others] of [
    ['all else is well', {}],
    ['no other change is carried out', { denied: proxy('tcp:0.0.0.0:9', 'tcp:127.0.0.1:9') }],
  ] as const) {
    it(`removes nat to an address that the NIC releases while ${when}`, async () => {
      await aimAt(far.address);
      await untilHost('nft list ruleset', (said) => said.includes(`8600 : ${far.address} `));
      await patch('red', 'far', { devices: { ...others, eth0: { nic: { ipv4Address: null } } } });
      await untilHost('nft list ruleset', (said) => !said.includes('8600 : '));
    });
  }

  it("keeps a NAT proxy to the instance's own address while another device is refused", async () => {
    await patch('blue', 'web', { devices: { denied: proxy('tcp:0.0.0.0:9', 'tcp:127.0.0.1:9') } });
    await untilSays('blue', 'web', /not allow blue\/web the address/);
    await untilFetches(far, '10.91.173.1:8001', `81 ${far.address}`);
    await patch('blue', 'web', { devices: { denied: null } });
  });

  it('has rules for udp and IPv6 as well', async () => {
    await plug(proxy('udp:0.0.0.0:5000-5001', `udp:${address}:53`, true));
    await untilHost('nft list ruleset', (said) => said.includes(`5001 : ${address} . 53`));
    await plug(proxy('tcp:[::]:8000', 'tcp:[fd42:172::10]:80', true));
    await untilHost('nft list ruleset', (said) => said.includes('8000 : fd42:172::10 . 80'));
  });

  it('removes a route when its grant or setting is removed, and NAT rules with their instance', async () => {
    const spec = { grants: [{ instances: ['*'], routes: ['192.0.2.0/24'] }] };
    await tenants.agent.ask({
      verb: 'patch',
      resource: networks,
      name: { name: 'muster0' },
      patch: { spec },
    });
    const look = 'ip route show table all proto 177; nft list ruleset';
    await untilHost(look, (said) => !said.includes('2001:db8:1::') && said.includes('192.0.2.0/28 via'));
    await patch('blue', 'web', { running: false });
    await untilHost(look, (said) => !/\bdnat (ip|to)/.test(said));
    await patch('blue', 'web', { devices: null });
    await untilHost(look, (said) => !said.includes('192.0.2.0/28 via'));
  });
});
