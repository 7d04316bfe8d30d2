import assert from 'node:assert/strict';
import type { Member } from '../../../../src/api/generated/member.ts';
import type { Network } from '../../../../src/api/generated/network.ts';
import { awaitsMeshNodeAllocation } from '../../../../src/hostagent/network/network-agent.ts';
import { AllocationRegistry } from '../../../../src/reconcilers/network/claims.ts';
import { tunnelMeshStep } from '../../../../src/reconcilers/network/joined.ts';
import { peeringStep } from '../../../../src/reconcilers/network/peering.ts';
import { buildMember, buildNetwork, runStep } from '../../../support/build-objects.ts';

const at = (name: string, address: string, addresses: string[] = []): Member =>
  buildMember(name, { spec: { address: `${address}:8443` }, status: { addresses } });
const a = at('a', '10.20.3.7');
const b = at('b', '10.20.9.4');
const c = at('c', '10.21.3.7');
const build = (spec: Partial<Network['spec']> = {}, ipv4Address = '10.9.0.1/24', name = 'lan') =>
  buildNetwork(name, { uid: 'u', spec: { bridge: { mode: 'vxlan' }, ...spec }, status: { ipv4Address } });
const join = (
  network: ReturnType<typeof build>,
  members: readonly Member[],
  claims = new AllocationRegistry(),
) =>
  runStep(tunnelMeshStep, network, { claims, listMembers: () => members, listInstanceAddresses: () => [] });
const addressesOf = ({ status }: Network) =>
  status?.nodes?.map(({ name, ipv4Address }) => `${name} ${ipv4Address ?? ''}`);

describe('reconcilers/network/joined', () => {
  it('gives members stable addresses from the top of the subnet, avoiding those of ports', async () => {
    const network = build();
    const claims = new AllocationRegistry();
    claims.add('default/port', [{ scope: 'lan', value: '10.9.0.253' }]);
    await join(network, [c, b], claims);
    assert.deepEqual(addressesOf(network), ['b 10.9.0.254', 'c 10.9.0.252']);
    await join(network, [a, c], claims);
    assert.deepEqual(addressesOf(network), ['a 10.9.0.251', 'c 10.9.0.252']);
  });

  it('gives no member the address that an instance leased before the bridge was joined', async () => {
    const network = build();
    await runStep(tunnelMeshStep, network, {
      claims: new AllocationRegistry(),
      listMembers: () => [a, b],
      listInstanceAddresses: () => ['10.9.0.254', '10.9.0.252'],
    });
    assert.deepEqual(addressesOf(network), ['a 10.9.0.253', 'b 10.9.0.251']);
  });

  it('gives each member of a fan network the first address of its block, or another if two share a block', async () => {
    const network = build({ bridge: { mode: 'fan' } }, '240.0.0.1/8');
    await join(network, [a, b, c]);
    assert.deepEqual(addressesOf(network), ['a 240.3.7.1', 'b 240.9.4.1', 'c 240.255.255.254']);
  });

  it('gives no two networks the same tunnel ID', async () => {
    const first = build();
    const second = build({}, '10.8.0.1/24', 'wan');
    const claims = new AllocationRegistry();
    await join(first, [a], claims);
    await join(second, [a], claims);
    const chosen = second.status.tunnelId;
    assert.notEqual(chosen, first.status.tunnelId);
    second.spec.bridge = { mode: 'vxlan', tunnelId: first.status.tunnelId };
    assert.match(await join(second, [a], claims), /TunnelIdTaken/);
    assert.equal(second.status.tunnelId, chosen);
  });

  it('clears the tunnel status of a bridge that no longer spans members', async () => {
    const network = build();
    await join(network, [a]);
    network.spec.bridge = {};
    await join(network, [a]);
    assert.deepEqual([network.status.nodes, network.status.tunnelId], [undefined, undefined]);
  });

  const members: readonly (readonly [string, Member, ReturnType<typeof build>, RegExp | undefined])[] = [
    ['with a name and one address', at('z', 'z.example', ['10.20.0.1', 'fd00::1']), build(), undefined],
    [
      'with a name and two addresses',
      at('z', 'z.example', ['10.20.0.1', '10.30.0.1']),
      build(),
      /tunnelAddress/,
    ],
    [
      'that is told where its tunnels end',
      at('z', 'z.example'),
      build({ members: [{ name: 'z', tunnelAddress: '10.30.0.1' }] }),
      undefined,
    ],
    ['of IPv6 among those of IPv4', at('z', '[fd00::1]'), build(), /other members' tunnels use IPv4/],
    ['for which no address is left', at('z', '10.20.0.1'), build({}, '10.9.0.1/30'), /larger subnet/],
  ];
  for (const [name, member, network, refusal] of members) {
    it(`${refusal === undefined ? 'joins' : 'holds nobody up by'} a member ${name}`, async () => {
      assert(awaitsMeshNodeAllocation(network, 'z'));
      assert.equal(await join(network, [a, member]), 'settled');
      assert.equal(awaitsMeshNodeAllocation(network, 'a'), false);
      if (refusal === undefined) assert.equal(awaitsMeshNodeAllocation(network, 'z'), false);
      else assert.throws(() => awaitsMeshNodeAllocation(network, 'z'), refusal);
    });
  }
});

describe('reconcilers/network/peering', () => {
  const cases: readonly (readonly [string, Partial<Network['spec']> | undefined, RegExp])[] = [
    ['names it too', { peers: ['lan'] }, /^settled: wan$/],
    ['does not name it', {}, /does not name lan/],
    ['does not exist', undefined, /does not exist/],
    ['is of another type', { type: 'ovn', peers: ['lan'] }, /of type ovn/],
    ['does not span the members', { bridge: {}, peers: ['lan'] }, /both networks must span/],
  ];
  for (const [name, spec, want] of cases) {
    it(`evaluates a peer that ${name}`, async () => {
      const network = build({ peers: ['wan'] });
      const outcome = await runStep(peeringStep, network, {
        getNetwork: () => spec && build(spec, '10.8.0.1/24', 'wan'),
      });
      assert.match(outcome, want);
      assert.deepEqual(network.status.peers, outcome.includes('False') ? undefined : ['wan']);
    });
  }
});
