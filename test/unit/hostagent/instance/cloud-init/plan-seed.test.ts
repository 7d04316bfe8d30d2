import assert from 'node:assert/strict';
import { load } from 'js-yaml';
import type { ResolvedDevice } from '../../../../../src/hostagent/device/driver.ts';
import { buildNetworkConfig, planSeed } from '../../../../../src/hostagent/instance/cloud-init/plan-seed.ts';

const defaults = {
  'meta-data': 'instance-id: default\n',
  'user-data': '#cloud-config\n',
  'network-config': 'dhcp',
};
const requested = { 'meta-data': 'instance-id: uid\nlocal-hostname: web\n', 'user-data': 'mine' };
const onDisk = { 'meta-data': 'instance-id: web\n', 'user-data': 'theirs', 'network-config': 'template' };

describe('hostagent/instance/cloud-init/plan-seed', () => {
  it('uses the defaults where neither the spec nor the image has a seed', () => {
    assert.deepEqual(planSeed({ requested: undefined, onDisk: {}, defaults }), defaults);
  });

  it('mounts nothing over a complete seed of the image', () => {
    assert.deepEqual(planSeed({ requested: undefined, onDisk, defaults }), {});
  });

  it('adds a network configuration to a seed of the image that has none, and keeps its ID', () => {
    const { 'network-config': _none, ...partial } = onDisk;
    const seed = planSeed({ requested: undefined, onDisk: partial, defaults });
    assert.deepEqual(seed, { ...partial, 'network-config': 'dhcp' });
  });

  it('gives the spec precedence over the image, and the image over the defaults', () => {
    assert.deepEqual(planSeed({ requested, onDisk: {}, defaults }), {
      ...requested,
      'network-config': 'dhcp',
    });
    const seed = planSeed({ requested, onDisk, defaults });
    assert.deepEqual([seed['user-data'], seed['network-config']], ['mine', 'template']);
  });

  for (const [theirs, want] of [
    ['instance-id: web\npublic-keys:\n  - key\n', { 'local-hostname': 'web', 'public-keys': ['key'] }],
    ['---\nlocal-hostname: other\ninstance-id : web', { 'local-hostname': 'other' }],
    ['{"instance-id": "web"}', { 'local-hostname': 'web' }],
    ['', { 'local-hostname': 'web' }],
  ] as const) {
    it(`keeps the ID of the spec beside the meta-data ${JSON.stringify(theirs)}`, () => {
      const seed = planSeed({ requested, onDisk: { 'meta-data': Buffer.from(theirs) }, defaults });
      assert.deepEqual(load(String(seed['meta-data'])), { 'instance-id': 'uid', ...want });
    });
  }

  const nic = (name: string, type: string) =>
    ({ type: 'nic', spec: { name }, network: { spec: { type } } }) as ResolvedDevice;
  const dhcp = (...names: readonly string[]) => ({
    version: 1,
    config: names.map((name) => ({ type: 'physical', name, subnets: [{ type: 'dhcp' }] })),
  });

  for (const [what, devices, want] of [
    ['each NIC by name', [nic('lan', 'macvlan'), nic('eth0', 'bridge')], dhcp('eth0', 'lan')],
    ['eth0 where there is no NIC yet', [], dhcp('eth0')],
    ['no NIC that the host configures', [nic('eth0', 'routed'), nic('eth1', 'ovn')], dhcp('eth1')],
    ['nothing if the host configures all', [nic('eth0', 'ipvlan')], { config: 'disabled' }],
  ] as const) {
    it(`runs DHCP on ${what}`, () => {
      assert.deepEqual(load(buildNetworkConfig(devices)), want);
    });
  }
});
