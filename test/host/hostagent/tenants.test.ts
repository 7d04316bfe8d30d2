import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { networks, instances } from '../../../src/api/generated/resources.ts';
import { openTenants, type Running, type Tenants } from '../../support/host/tenants.ts';
import { eventually, type TestHost } from '../../support/host/test-host.ts';

const gateway = '10.91.8.1';

/** Arguments: requests with a hardware address and options, both in hex; to whom; from whom. */
const sendDhcp = `
const [requests, server, own] = process.argv.slice(1);
const socket = require('node:dgram').createSocket('udp4');
socket.bind(68, own, async () => {
  for (const { hwaddr, options } of JSON.parse(requests)) {
    const message = Buffer.alloc(400);
    message.set([1, 1, hwaddr.length / 2, 0, 1, 2, 3, 4]);
    message.write(hwaddr, 28, 'hex');
    message.write('63825363' + options + 'ff', 236, 'hex');
    await new Promise((resolve) => socket.send(message, 67, server, resolve));
  }
  socket.close();
});
`;

/** Two tenants with containers on one network; `red` is root in its own, and means harm. */
describe('host: tenants on one network', function () {
  this.timeout(60_000);
  let tenants: Tenants;
  let host: TestHost;
  let blue: Running;
  let red: Running;

  const within = (from: Running, ...command: readonly string[]): string => tenants.within(from, ...command);
  /** As root of the container, with programs of the host. */
  const onNetworkOf = ({ pid }: Running, ...command: readonly string[]): string =>
    host.run('nsenter', '-t', `${pid}`, '-n', ...command);
  const works = (act: () => string): boolean => {
    try {
      act();
      return true;
    } catch {
      return false;
    }
  };
  const pings = (from: Running, to: string, ...options: readonly string[]): boolean =>
    works(() => onNetworkOf(from, 'ping', '-c1', '-W1', ...options, to));

  const globalAddressOf = (port: Running): string => {
    const text = onNetworkOf(port, 'ip', '-6', 'addr', 'show', 'dev', 'eth0', '-tentative');
    return /inet6 (fd42:91:\S+)\/64/.exec(text)?.[1] ?? '';
  };

  before(async () => {
    const subnets = { ipv4Address: `${gateway}/24`, ipv6Address: 'fd42:91::1/64' };
    const ipv6 = { address: subnets.ipv6Address };
    tenants = await openTenants('tenants', ['blue', 'red'], {
      spec: { type: 'bridge', ipv6, unfilteredInstances: ['red/router'] },
      status: subnets,
    });
    host = tenants.host;
    blue = await tenants.startInstance('blue', 'web');
    red = await tenants.startInstance('red', 'web');
  });

  after(() => {
    host.dispose();
  });

  it("resolves a tenant's own instance by its short name, and another's with its namespace", () => {
    const lookUp = (from: Running, name: string): string => within(from, 'nslookup', '-type=a', name);
    assert(lookUp(blue, 'web.blue.muster').includes(blue.address));
    assert(lookUp(blue, 'web.red.muster').includes(red.address));
    const domains = [blue, red].map(
      (one) => /^search (.*)$/m.exec(within(one, 'cat', '/etc/resolv.conf'))?.[1],
    );
    assert.deepEqual(domains, ['blue.muster', 'red.muster']);
    assert(within(red, 'ping', '-4', '-c1', '-W2', 'web').includes(red.address));
    assert(within(blue, 'ping', '-4', '-c1', '-W2', 'web').includes(blue.address));
  });

  it('maps the users of two containers to different host IDs', () => {
    const [ofBlue, ofRed] = [blue, red].map(({ pid }) => {
      const [, first = 0, count = 0] = readFileSync(`/proc/${pid}/uid_map`, 'utf8')
        .trim()
        .split(/\s+/)
        .map(Number);
      return { first, last: first + count - 1 };
    });
    assert(ofBlue !== undefined && ofRed !== undefined);
    assert(ofBlue.last < ofRed.first || ofRed.last < ofBlue.first, JSON.stringify([ofBlue, ofRed]));
  });

  it('ignores the host name in a DHCP request', () => {
    const client = ['udhcpc', '-i', 'eth0', '-n', '-q', '-S', '-s', '/bin/true'];
    for (const name of ['gateway', 'db.blue', 'db']) {
      within(red, ...client, '-x', `hostname:${name}`, '-F', `${name}.muster`);
      for (const asked of [`${name}.muster`, `${name}.red.muster`]) {
        assert(!works(() => within(blue, 'nslookup', '-type=a', asked)), `${asked} is known`);
      }
    }
  });

  it("blocks spoofing of another instance's IPv4 address", () => {
    assert(pings(red, gateway));
    onNetworkOf(red, 'ip', 'addr', 'add', `${blue.address}/32`, 'dev', 'eth0');
    assert(!pings(red, gateway, '-I', blue.address));
    within(red, 'arping', '-A', '-c', '2', '-w', '1', '-I', 'eth0', '-s', blue.address, gateway);
    assert(host.run('ip', 'neigh', 'show', blue.address).includes(blue.hwaddr));
    onNetworkOf(red, 'ip', 'addr', 'del', `${blue.address}/32`, 'dev', 'eth0');
    assert(pings(blue, gateway));
  });

  it('blocks spoofing of the IPv6 addresses of another instance and the gateway', async () => {
    const [ofBlue = ''] = await eventually(
      () => [blue, red].map(globalAddressOf),
      (addresses) => !addresses.includes(''),
    );
    const ofGateway = 'fd42:91::1';
    assert(pings(red, ofBlue));
    for (const [taken, asked] of [
      [ofBlue, ofGateway],
      [ofGateway, ofBlue],
    ] as const) {
      onNetworkOf(red, 'ip', 'addr', 'add', `${taken}/128`, 'dev', 'eth0', 'nodad');
      assert(!pings(red, asked, '-I', taken), taken);
      onNetworkOf(red, 'ip', 'addr', 'del', `${taken}/128`, 'dev', 'eth0');
    }
    assert(pings(blue, ofGateway));
  });

  it("blocks spoofing of another instance's MAC address", () => {
    const port = (): string =>
      /dev (\S+)/.exec(
        host
          .run('bridge', 'fdb', 'show', 'br', 'muster0')
          .split('\n')
          .find((line) => line.startsWith(blue.hwaddr)) ?? '',
      )?.[1] ?? '';
    assert(pings(blue, gateway));
    const before = port();
    onNetworkOf(red, 'ip', 'link', 'set', 'eth0', 'address', blue.hwaddr);
    assert(!pings(red, gateway));
    assert.equal(port(), before);
    onNetworkOf(red, 'ip', 'link', 'set', 'eth0', 'address', red.hwaddr);
    assert(pings(red, gateway));
  });

  it('ignores DHCP requests with an invented identity, or that of another instance', () => {
    const leases = (): readonly string[] =>
      readFileSync(join(host.dataDir, 'networks', 'muster0', 'dnsmasq.leases'), 'utf8')
        .trim()
        .split('\n');
    const hex = ({ hwaddr }: Running): string => hwaddr.replaceAll(':', '');
    const address = (text: string): string => Buffer.from(text.split('.').map(Number)).toString('hex');
    const asked = (last: number): string => `3204${address(`10.91.8.${last}`)}3604${address(gateway)}`;
    const invented = [201, 202, 203].flatMap((last) => [
      // Another hardware address, a longer one, and another client each time.
      { hwaddr: `0200000000${last.toString(16)}`, options: '3501015000' },
      { hwaddr: `${hex(red)}${last.toString(16)}`, options: '3501015000' },
      { hwaddr: hex(red), options: `3501033d02ff${last.toString(16)}${asked(last)}` },
    ]);
    const declined = `3501043204${address(blue.address)}3604${address(gateway)}`;
    const requests = [...invented, { hwaddr: hex(blue), options: declined }];
    onNetworkOf(red, process.execPath, '--eval', sendDhcp, JSON.stringify(requests), gateway, red.address);
    // Served after all of those.
    within(red, 'udhcpc', '-i', 'eth0', '-n', '-q', '-S', '-s', '/bin/true');
    const holders = leases()
      .filter((line) => !line.startsWith('duid'))
      .map((line) => line.split(' ').slice(1, 3).join(' '));
    assert.deepEqual(holders.toSorted(), [blue, red].map((one) => `${one.hwaddr} ${one.address}`).toSorted());
  });

  it('only an instance that the network names may answer as a DHCP server', async () => {
    const router = await tenants.startInstance('red', 'router');
    const service = Number(readFileSync(join(host.dataDir, 'networks', 'muster0', 'dnsmasq.pid'), 'utf8'));
    const isServedBy = (server: Running): boolean => {
      const options = [
        '--no-daemon',
        '--conf-file=/dev/null',
        '--port=0',
        '--dhcp-authoritative',
        '--no-ping',
      ];
      const lends = ['--interface=eth0', '--dhcp-range=10.91.8.240,10.91.8.250', '--leasefile-ro'];
      const timed = ['timeout', '4', 'dnsmasq', ...options, ...lends, '--user=root'];
      const client = ['-n', '-q', '-S', '-t', '3', '-T', '1', '-s', '/bin/true'];
      const script = `${timed.join(' ')} 2>/dev/null & sleep 0.5; exec "$@"`;
      const ask = ['nsenter', '-t', `${blue.pid}`, '-n', '-m', '-r', '-w', '/bin/busybox', 'udhcpc'];
      return works(() => onNetworkOf(server, 'sh', '-c', script, 'sh', ...ask, '-i', 'eth0', ...client));
    };
    process.kill(service, 'SIGSTOP');
    try {
      assert.deepEqual([isServedBy(red), isServedBy(router)], [false, true]);
    } finally {
      process.kill(service, 'SIGCONT');
    }
  });

  it('an unfiltered NIC is cut off while its profile is missing, so that it cannot keep a revoked grant', async () => {
    const { status } = await tenants.until('red', 'router', () => true);
    const router = { ...red, pid: status?.pid ?? 0 };
    const name = { namespace: 'red', name: 'router' };
    for (const [profiles, isConnected] of [
      [['absent'], false],
      [null, true],
    ] as const) {
      await tenants.agent.ask({ verb: 'patch', resource: instances, name, patch: { spec: { profiles } } });
      await eventually(
        () => pings(router, gateway),
        (passes) => passes === isConnected,
      );
    }
  });

  it('restores flushed rules at the next reconcile', async () => {
    host.run('nft', 'flush', 'ruleset');
    onNetworkOf(red, 'ip', 'addr', 'add', `${blue.address}/32`, 'dev', 'eth0');
    const patch = { spec: { description: 'looked at' } };
    await tenants.agent.ask({ verb: 'patch', resource: networks, name: { name: 'muster0' }, patch });
    await eventually(
      () => pings(red, gateway, '-I', blue.address),
      (passes) => !passes,
    );
    onNetworkOf(red, 'ip', 'addr', 'del', `${blue.address}/32`, 'dev', 'eth0');
    assert(pings(red, gateway));
  });

  it('refuses to reserve an address that another instance holds', async () => {
    const nic = { network: 'muster0', ipv4Address: blue.address };
    await tenants.createInstance('red', 'thief', { devices: { eth0: { type: 'nic', nic } } });
    const thief = await tenants.until('red', 'thief', ({ status }) =>
      (status?.conditions ?? []).some(({ message }) => message.includes(blue.address)),
    );
    assert.notEqual(thief.status?.state, 'Running');
    assert(pings(blue, gateway));
  });
});
