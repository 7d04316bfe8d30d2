import assert from 'node:assert/strict';
import { deviceId } from '../../../../src/api/instance/device-names.ts';
import type { Instance } from '../../../../src/api/generated/instance.ts';
import type { NetworkPort } from '../../../../src/api/generated/network-port.ts';
import type { Network } from '../../../../src/api/generated/network.ts';
import type { Informer } from '../../../../src/runtime/informer.ts';
import {
  changeAffectsNetworks,
  listNetworkHosts,
} from '../../../../src/hostagent/instance/spec/network-ports.ts';
import { isNicRemovedOrForbidden } from '../../../../src/hostagent/instance/spec/removed-nics.ts';
import { buildCondition, buildInstance, buildNetwork } from '../../../support/build-objects.ts';

describe('hostagent/instance/spec/network-ports changeAffectsNetworks', () => {
  const before = buildInstance('web');
  const having = (spec: Partial<Instance['spec']>): Instance => ({
    ...before,
    spec: { ...before.spec, ...spec },
  });
  const devices = { eth1: { type: 'nic', nic: { network: 'other' } } } as const;
  const cases = [
    ['a launch', { after: before }, false],
    ['a stop', { before, after: having({ running: false }) }, false],
    ['a new one that stays stopped', { after: having({ running: false }) }, true],
    ['another device', { before, after: having({ devices }) }, true],
    ['another profile', { before, after: having({ profiles: ['other'] }) }, true],
    ['another DNS alias', { before, after: having({ dnsAliases: ['db'] }) }, true],
    ['one that is gone', { before }, true],
  ] as const;
  for (const [name, change, want] of cases) {
    it(`${name}: ${want}`, () => {
      assert.equal(changeAffectsNetworks({ key: 'default/web', ...change }), want);
    });
  }
});

describe('hostagent/instance/spec/network-ports of an instance that names a missing profile', () => {
  const id = deviceId('u1', 'eth0');
  const on = (network?: string): Instance =>
    buildInstance('web', {
      uid: 'u1',
      spec: { profiles: ['missing'], devices: network ? { eth0: { type: 'nic', nic: { network } } } : {} },
    });
  const lan = (spec: Partial<Network['spec']>) => buildNetwork('lan', { spec });
  const closed = lan({ namespaces: ['others'] });
  const joined = lan({ bridge: { mode: 'vxlan' } });
  const port = { spec: { network: 'lan' } } as NetworkPort; // no more of it is read
  const refused = { ...port, status: { conditions: [buildCondition('Allocated', { status: 'False' })] } };

  it('still bars its NIC from a network that is not for its namespace', () => {
    const empty = { get: () => undefined } as unknown as Informer<never>; // no more of it is called
    const caches = { instances: { list: () => [on('lan')] }, ports: empty, profiles: empty };
    const list = (network: Network) => listNetworkHosts(network, caches, { listRunning: () => [] });
    assert.deepEqual(
      [closed, lan({})].map((network) => list(network).map(({ isBarred }) => isBarred)),
      [[true], [undefined]],
    );
  });

  const cases = [
    ['keeps a card on a standard bridge', on(), lan({}), undefined, false],
    ['keeps one that its network still hears of', on('lan'), closed, undefined, false],
    ['keeps one that still has its port', on(), joined, port, false],
    ['loses one whose addresses are free for others', on(), joined, undefined, true],
    ['loses one on a network that is not for it', on('other'), closed, undefined, true],
    ['loses one that the next network would give its rules', on('other'), lan({}), undefined, true],
    ['keeps one whose port is on its way', on('lan'), joined, undefined, false],
    ['loses one whose port gets no addresses', on('lan'), joined, refused, true],
    ['loses one on a parent, whose grants cannot be judged', on(), lan({ type: 'macvlan' }), undefined, true],
    ['loses one that a parent is not granted for', on('lan'), lan({ type: 'ipvlan' }), undefined, true],
  ] as const;
  for (const [name, instance, network, held, isLost] of cases) {
    it(name, () => {
      const nic = { type: 'nic', id, name: 'eth0', hwaddr: '', bridge: 'lan' } as const;
      const world = { getNetwork: () => network, getPort: () => held, getProfile: () => undefined };
      assert.equal(
        isNicRemovedOrForbidden(nic, instance, world, () => [network]),
        isLost,
      );
    });
  }
});
