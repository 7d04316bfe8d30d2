import assert from 'node:assert/strict';
import type { Network } from '../../../../src/api/generated/network.ts';
import { subnetAllocationStep } from '../../../../src/reconcilers/network/allocation.ts';
import { chooseIpv4Subnet } from '../../../../src/reconcilers/network/choose-subnet.ts';
import { buildNetwork, runStep } from '../../../support/build-objects.ts';

const first = chooseIpv4Subnet('network/lan', []) ?? '';

function allocate(
  network: ReturnType<typeof buildNetwork>,
  others: readonly Network[] = [],
  foreign: string[] = [],
  hosts: string[] = [],
): Promise<string> {
  const deps = {
    listNetworks: () => [network, ...others],
    listForeignSubnets: () => foreign,
    listHostAddresses: () => hosts,
  };
  return runStep(subnetAllocationStep, network, deps);
}

describe('reconcilers/network/allocation', () => {
  it('chooses an IPv4 subnet and no IPv6 unless told otherwise', async () => {
    const network = buildNetwork('lan');
    assert.equal(await allocate(network), `settled: ${first}`);
    assert.deepEqual(network.status, { ipv4Address: first, ipv6Address: undefined });
  });

  it('keeps its subnet although another network asks for the same', async () => {
    const network = buildNetwork('lan', { status: { ipv4Address: '10.1.2.1/24' } });
    assert.equal(
      await allocate(network, [buildNetwork('dmz', { spec: { ipv4: { address: '10.1.2.1/24' } } })]),
      'settled: 10.1.2.1/24',
    );
  });

  it('avoids subnets that other networks use or request, and subnets that contain member addresses', async () => {
    const chosen = [
      buildNetwork('dmz', { status: { ipv4Address: first } }),
      buildNetwork('dmz', { spec: { ipv4: { address: first } } }),
    ];
    for (const other of chosen) {
      const network = buildNetwork('lan');
      await allocate(network, [other]);
      assert.notEqual(network.status.ipv4Address, first);
    }
    const network = buildNetwork('lan');
    await allocate(network, [], [first]);
    assert.notEqual(network.status.ipv4Address, first);
  });

  it('uses the addresses given in the spec, and follows changes to them', async () => {
    const network = buildNetwork('lan', {
      spec: { ipv4: { address: '192.168.7.1/24' }, ipv6: { address: 'fd00:7::1/64' } },
      status: { ipv4Address: '10.1.2.1/24' },
    });
    assert.equal(await allocate(network), 'settled: 192.168.7.1/24, fd00:7::1/64');
  });

  it("refuses a subnet that contains a member's address, and keeps the previous subnet", async () => {
    const network = buildNetwork('lan', {
      spec: { ipv4: { address: '192.168.7.1/24' } },
      status: { ipv4Address: '10.1.2.1/24' },
    });
    assert.match(
      await allocate(network, [], [], ['fd00::1', '192.168.7.20']),
      /^blocked: SubnetOfMembers: .*192\.168\.7\.20/,
    );
    assert.equal(network.status.ipv4Address, '10.1.2.1/24');
    assert.equal(await allocate(network, [], [], ['192.168.8.20']), 'settled: 192.168.7.1/24');
  });

  const address = '10.7.0.1/24';
  const fits: readonly (readonly [Partial<Network['spec']>, RegExp])[] = [
    [{ ipv4: { address: '10.7.0.0/24' } }, /NotInSubnet.*write 10\.7\.0\.1\/24/],
    [{ ipv4: { address: '10.7.0.255/24' } }, /NotInSubnet/],
    [{ ipv4: { address, dhcpRanges: ['10.1.1.1-10.1.1.9'] } }, /NotInSubnet.*dhcpRanges/],
    [{ ipv4: { address, dhcpRanges: ['10.7.0.9-10.7.0.2'] } }, /NotInSubnet/],
    [{ ipv4: { address }, uplink: { ovnRanges: ['10.7.0.9-10.7.1.9'] } }, /NotInSubnet.*ovnRanges/],
    [{ ipv4: { address, dhcpRanges: ['10.7.0.0-10.7.0.255'] } }, /^settled/],
  ];
  for (const [spec, wanted] of fits) {
    it(`returns ${String(wanted)} for the spec ${JSON.stringify(spec)}`, async () => {
      assert.match(await allocate(buildNetwork('lan', { spec })), wanted);
    });
  }

  it("refuses an IPv6 subnet that contains a member's address", async () => {
    const network = buildNetwork('lan', { spec: { ipv6: { address: '2001:db8::1/64' } } });
    assert.match(
      await allocate(network, [], [], ['2001:db8::20']),
      /^blocked: SubnetOfMembers: .*2001:db8::20/,
    );
  });

  describe('networks that request overlapping subnets', () => {
    const has = (subnet: string) => ({
      spec: { ipv4: { address: subnet } },
      status: { ipv4Address: subnet },
    });
    const asks = (subnet: string) => ({ spec: { ipv4: { address: subnet } } });
    const older = { creationTimestamp: '2026-01-01T00:00:00Z' };
    const younger = { creationTimestamp: '2026-01-02T00:00:00Z' };
    const subnet = '10.60.0.1/24';
    const within = '10.60.0.9/24';
    const wide = '10.0.0.1/8';
    const taken = (mine: string, theirs: string, by = 'good') =>
      `blocked: SubnetTaken: the subnet ${mine} overlaps ${theirs} of network ${by}; choose another in spec.ipv4.address`;
    const cases: readonly {
      readonly name: string;
      readonly networks: readonly Network[];
      readonly hosts?: string[];
      readonly want: Readonly<Record<string, string>>;
    }[] = [
      {
        name: 'gives it to the older one when both come at once',
        networks: [
          buildNetwork('a-twin', { ...younger, ...asks(within) }),
          buildNetwork('good', { ...older, ...asks(subnet) }),
        ],
        want: { 'a-twin': taken(within, subnet), good: `settled: ${subnet}` },
      },
      {
        name: 'goes by name when both are of the same second',
        networks: [
          buildNetwork('twin', { ...older, ...asks(subnet) }),
          buildNetwork('good', { ...older, ...asks(subnet) }),
        ],
        want: { twin: taken(subnet, subnet), good: `settled: ${subnet}` },
      },
      {
        name: 'takes it from nobody who has it, also for an older one',
        networks: [
          buildNetwork('good', { ...younger, ...has(subnet) }),
          buildNetwork('twin', { ...older, ...asks(subnet) }),
        ],
        want: { good: `settled: ${subnet}`, twin: taken(subnet, subnet) },
      },
      {
        name: 'leaves it to the older one where both have got it',
        networks: [
          buildNetwork('good', { ...older, ...has(subnet) }),
          buildNetwork('twin', { ...younger, ...has(subnet) }),
        ],
        want: { good: `settled: ${subnet}`, twin: taken(subnet, subnet) },
      },
      {
        name: 'lets nobody wait for one that is refused itself',
        networks: [
          buildNetwork('good', { ...younger, ...has(subnet) }),
          buildNetwork('wide', { ...older, ...asks(wide) }),
          buildNetwork('last', { ...younger, ...asks('10.70.0.1/24') }),
        ],
        want: { good: `settled: ${subnet}`, wide: taken(wide, subnet), last: 'settled: 10.70.0.1/24' },
      },
      {
        name: 'lets nobody wait for one that asks for the subnet of the members',
        networks: [
          buildNetwork('wide', { ...older, ...asks(wide) }),
          buildNetwork('last', { ...younger, ...asks(subnet) }),
        ],
        hosts: ['10.9.9.9'],
        want: {
          wide: `blocked: SubnetOfMembers: the subnet ${wide} contains the member address 10.9.9.9; choose another in spec.ipv4.address`,
          last: `settled: ${subnet}`,
        },
      },
      {
        name: 'judges IPv6 in the same way',
        networks: [
          buildNetwork('good', {
            ...older,
            spec: { ipv4: { address: 'none' }, ipv6: { address: 'fd00:7::1/64' } },
          }),
          buildNetwork('twin', {
            ...younger,
            spec: { ipv4: { address: 'none' }, ipv6: { address: 'FD00:7:0::2/64' } },
          }),
        ],
        want: {
          good: 'settled: fd00:7::1/64',
          twin: 'blocked: SubnetTaken: the subnet FD00:7:0::2/64 overlaps fd00:7::1/64 of network good; choose another in spec.ipv6.address',
        },
      },
    ];
    for (const { name, networks, hosts, want } of cases) {
      it(name, async () => {
        const said: Record<string, string> = {};
        // Each is judged by the same view: what one is told must not depend on who was looked at before.
        for (const network of networks) {
          const draft = structuredClone(network) as ReturnType<typeof buildNetwork>; // -- built with a status
          said[network.metadata.name] = await allocate(draft, networks, [], hosts);
          const isRefused = said[network.metadata.name]?.startsWith('blocked') === true;
          if (isRefused) assert.equal(draft.status.ipv4Address, undefined);
        }
        assert.deepEqual(said, want);
      });
    }

    it('chooses another subnet if it is automatic', async () => {
      const lan = buildNetwork('lan', { ...younger, status: { ipv4Address: first } });
      await allocate(lan, [buildNetwork('good', { ...older, ...has(first) })]);
      assert.notEqual(lan.status.ipv4Address ?? first, first);
    });
  });

  it('has no address when none is wanted', async () => {
    const network = buildNetwork('lan', {
      spec: { ipv4: { address: 'none' } },
      status: { ipv4Address: '10.1.2.1/24' },
    });
    assert.equal(await allocate(network), 'settled');
    assert.equal(network.status.ipv4Address, undefined);
  });

  it('reports that no subnet is free', async () => {
    const want = 'blocked: NoFreeSubnet: no subnet of 10.0.0.0/8 is free; set one in spec.ipv4.address';
    assert.equal(await allocate(buildNetwork('lan'), [], ['10.0.0.0/8']), want);
  });
});
