import assert from 'node:assert/strict';
import type { InstanceSpec } from '../../../../src/api/generated/instance.ts';
import { overrideSpec, type OverrideFlags } from '../../../../src/cli/instance/shared/override-spec.ts';

describe('cli/instance/shared/override-spec', () => {
  const original: InstanceSpec = {
    config: { 'user.a': '1' },
    devices: { eth0: { type: 'nic', nic: { network: 'old', ipv4Address: '10.0.0.5' } } },
  };
  const override = (flags: Partial<OverrideFlags>) =>
    overrideSpec(original, { config: [], device: [], profile: [], ...flags }, () => undefined);

  it('sets and removes settings, and replaces the profiles', () => {
    assert.deepEqual(override({ config: ['user.a=', 'limits.cpu=2'], profile: ['big'] }), {
      devices: original.devices,
      resources: { cpus: 2 },
      profiles: ['big'],
    });
  });

  it('drops the address of another network, unless --device gives one', () => {
    assert.deepEqual(override({ network: 'new' }).devices?.['eth0']?.nic, { network: 'new' });
    const { devices } = override({ network: 'new', device: ['eth0,ipv4.address=10.1.0.5'] });
    assert.deepEqual(devices?.['eth0']?.nic, { network: 'new', ipv4Address: '10.1.0.5' });
  });

  it('refuses two different pools for the root disk', () => {
    const device = ['root,type=disk,path=/,pool=fast'];
    assert.throws(() => override({ device, storage: 'slow' }), /name different pools/);
    assert.equal(override({ device, storage: 'fast' }).devices?.['root']?.disk?.pool, 'fast');
  });

  it('refuses an override for a device that the instance does not have', () => {
    assert.throws(() => override({ device: ['eth9,mtu=1400'] }), /no such device/);
  });
});
