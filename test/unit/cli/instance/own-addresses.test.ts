import assert from 'node:assert/strict';
import type { InstanceDeviceNic, InstanceSpec } from '../../../../src/api/generated/instance.ts';
import {
  withoutMacAndIpAddresses,
  withoutTakenAddresses,
} from '../../../../src/api/instance/without-one-shot-requests.ts';

const build = (nic: Partial<InstanceDeviceNic> = {}): InstanceSpec => ({
  devices: { eth0: { type: 'nic', nic: { network: 'lan', ...nic } } },
});

describe('the addresses of a copy or an import', () => {
  const reserved = [{ ipv4Address: '10.0.0.5' }, { ipv6Address: 'fd42::5' }, { hwaddr: '00:16:3e:00:00:01' }];
  for (const nic of reserved) {
    it(`drops ${Object.keys(nic).join()} if the original instance still uses the address`, () => {
      assert.deepEqual(withoutMacAndIpAddresses(build(nic)), build());
      assert.deepEqual(withoutTakenAddresses(build(nic), [{}, build(nic)]), build());
    });

    it(`keeps ${Object.keys(nic).join()} on import if the address is free`, () => {
      const others = [build(), build({ ...nic, network: 'other' })];
      assert.deepEqual(withoutTakenAddresses(build(nic), others), build(nic));
    });
  }
});
