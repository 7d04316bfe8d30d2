import assert from 'node:assert/strict';
import type { InstanceDeviceNic } from '../../../../src/api/generated/instance.ts';
import type { Network } from '../../../../src/api/generated/network.ts';
import { lacksParent } from '../../../../src/api/network/parent-network.ts';
import { buildNic, buildNetwork } from '../../../support/host/parent-lab.ts';

type Spec = Network['spec'];
type Nic = Partial<InstanceDeviceNic>;

const open = { unfilteredInstances: ['default/*'] };
const grants = [
  { instances: ['default/web'], vlans: ['10', '20-29'], routes: ['192.0.2.0/28', '2001:db8::/64'] },
  { instances: ['other/*'], vlans: ['1-4094'], routes: ['0.0.0.0/0'] },
];
const nicOf = (spec: Spec, nic: Nic = {}, isMachine = false) =>
  buildNic('web', buildNetwork('lan', { grants, parent: 'eth1', ...spec }), nic, {
    type: isMachine ? 'virtual-machine' : 'container',
  });

describe('hostagent/device/describe-nic', () => {
  const cases: readonly (readonly [Spec, Nic, RegExp | 'direct' | 'paired', isMachine?: true])[] = [
    [{ type: 'macvlan' }, {}, 'paired'],
    [{ type: 'macvlan', ...open }, {}, 'direct'],
    [{ type: 'macvlan', ...open }, { egressLimit: '1Mbit' }, 'paired'],
    [{ type: 'macvlan', ...open }, {}, 'paired', true],
    [{ type: 'macvlan' }, { vlan: 29 }, 'paired'],
    [{ type: 'macvlan', vlan: 30 }, { vlan: 30 }, 'paired'],
    [{ type: 'macvlan' }, { vlan: 30 }, /does not grant it the VLAN 30;/],
    [{ type: 'macvlan' }, { isolated: true }, /do not support isolated/],
    [{ type: 'macvlan' }, { isolated: false, ipv4Routes: [] }, 'paired'],
    [{ type: 'macvlan' }, { acls: ['web'] }, /do not support acls/],
    [{ type: 'macvlan' }, { priority: 3 }, /does not grant it the priority 3/],
    [{ type: 'macvlan' }, { ipv6Address: 'fe80::1' }, /does not accept a link-local/],
    [{ type: 'macvlan', namespaces: ['other'] }, {}, /not available to namespace default/],
    [{ type: 'host-bridge' }, { taggedVlans: [10] }, /cannot restrict tagged frames/],
    [{ type: 'host-bridge', ...open }, { taggedVlans: [10, 11] }, /the VLAN 11;/],
    [{ type: 'host-bridge', ...open }, { vlan: 10, taggedVlans: [20] }, 'paired'],
    [{ type: 'physical' }, {}, /spec.unfilteredInstances/],
    [{ type: 'physical', ...open }, {}, 'direct'],
    [{ type: 'physical', ...open }, { ingressLimit: '1Mbit' }, /do not support ingressLimit/],
    [{ type: 'physical', ...open }, {}, /as a pci device/, true],
    [{ type: 'ipvlan' }, {}, /spec.unfilteredInstances/],
    [{ type: 'ipvlan', ...open }, { hwaddr: '02:00:00:00:00:01' }, /do not support hwaddr/],
    [{ type: 'ipvlan', ...open }, {}, /is only for containers/, true],
    [{ type: 'routed' }, {}, /needs an ipv4Address or/],
    [{ type: 'routed' }, { ipv4Address: '192.0.2.15', ipv6Address: '2001:db8::5' }, 'paired'],
    [{ type: 'routed', ...open }, { ipv4Address: '192.0.2.16' }, /the address 192.0.2.16;/],
    [{ type: 'routed' }, { ipv4Address: '192.0.2.1', ipv4Routes: ['10.0.0.0/8'] }, /the route 10.0.0.0\/8/],
    [{ type: 'routed' }, { ipv4Address: '192.0.2.1', ipv6Routes: ['2001:db8::/80'] }, /need an ipv6Address/],
  ];
  for (const [spec, nic, wanted, isMachine] of cases) {
    it(`${JSON.stringify(spec)} ${JSON.stringify(nic)}${isMachine ? ' of a machine' : ''}: ${String(wanted)}`, () => {
      const { refusal, isDirect } = nicOf(spec, nic, isMachine).host.nic ?? assert.fail();
      if (wanted instanceof RegExp) assert.match(refusal ?? '', wanted);
      else assert.deepEqual([refusal, isDirect], [undefined, wanted === 'direct']);
    });
  }

  it('is attached again when its parent, its VLAN or its grant changes, and not when another member joins', () => {
    const specOf = (changes: Partial<Spec>) => nicOf({ type: 'macvlan', ...changes }, { vlan: 10 }).spec;
    assert.deepEqual(specOf({ members: [{ name: 'm2', parent: 'eth7' }] }), specOf({}));
    for (const changes of [{ members: [{ name: 'm1', parent: 'eth7' }] }, { grants: [] }, open])
      assert.notDeepEqual(specOf(changes), specOf({}));
  });

  it('has no VLAN on a managed bridge', () => {
    assert.throws(() => nicOf({ type: 'bridge' }, { vlan: 10 }), /does not support VLANs/);
  });

  it('leaves out a member without a parent, unless the network needs none', () => {
    const members = [{ name: 'm2', parent: 'eth1' }];
    const specs: readonly Spec[] = [
      { type: 'macvlan', members },
      { type: 'routed', members },
      { type: 'macvlan', parent: 'eth0', members },
      { type: 'routed' },
      { type: 'bridge' },
    ];
    assert.deepEqual(
      specs.map((spec) => lacksParent(buildNetwork('lan', spec), 'm1')),
      [true, true, false, false, false],
    );
  });
});
