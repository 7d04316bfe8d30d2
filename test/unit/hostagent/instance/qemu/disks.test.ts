import assert from 'node:assert/strict';
import type { InstanceDevice } from '../../../../../src/api/generated/instance.ts';
import { expandInstance } from '../../../../../src/api/instance/expand-instance.ts';
import { findHostAccess, listDeniedHostAccess } from '../../../../../src/api/instance/host-access.ts';
import { describeUnsupportedSettings } from '../../../../../src/api/instance/machines.ts';
import type { DriveSpec } from '../../../../../src/hostagent/device/driver.ts';
import { assignDeviceSlots } from '../../../../../src/hostagent/instance/qemu/devices/bays.ts';
import { virtiofsTagOf } from '../../../../../src/hostagent/instance/qemu/guest/guest-mounts.ts';
import { findChanges } from '../../../../../src/hostagent/instance/spec/spec-changes.ts';

const drive = (id: string): DriveSpec => ({
  type: 'drive',
  id,
  name: id,
  base: '/a',
  medium: 'block',
  isReadOnly: false,
  isShared: false,
});
const machineWith = (device: DriveSpec) => ({
  name: 'a_b',
  uid: 'u',
  epoch: 1,
  hostname: 'b',
  rootfs: '/',
  environment: {},
  limits: {},
  devices: [device],
  machine: { hasSecureBoot: false },
});

function expand(one: InstanceDevice, type: 'container' | 'virtual-machine' = 'virtual-machine') {
  const expansion = expandInstance(
    {
      apiVersion: 'muster.dev/v1alpha1',
      kind: 'Instance',
      metadata: { name: 'vm' },
      spec: { type, profiles: [], devices: { one } },
    },
    () => undefined,
  );
  assert(expansion.kind === 'expanded');
  return expansion.instance;
}

const findDenied = (...given: Parameters<typeof listDeniedHostAccess>) =>
  listDeniedHostAccess(...given).map(({ what }) => what);

describe('devices of virtual machines', () => {
  for (const [change, pulledCount] of [
    [{ sizeBytes: 1 }, 0],
    [{ isShared: true }, 0],
    [{ isReadOnly: true }, 1],
    [{ base: '/b' }, 1],
  ] as const) {
    it(`unplugs ${pulledCount} disks for ${JSON.stringify(change)}`, () => {
      const { plugged, unplugged } = findChanges(
        machineWith(drive('a')),
        machineWith({ ...drive('a'), ...change }),
      );
      assert.deepEqual([unplugged.length, plugged.length], [pulledCount, 1]);
    });
  }

  it('reports when all slots are taken', () => {
    const drives = Array.from({ length: 33 }, (_, index) => drive(`d${index}`));
    assert.throws(() => assignDeviceSlots(undefined, drives), /a disk: all 32 are taken/);
  });

  it('generates a short, shell-safe, unique mount tag for each path', () => {
    const tags = ['/srv/www', '/srv.www', "/it's $(here)", `/${'x'.repeat(99)}`].map(virtiofsTagOf);
    assert.equal(tags[0], 'muster.srv.www');
    assert.equal(new Set(tags.filter((tag) => /^[\w.-]{1,35}$/.test(tag))).size, 4);
  });

  it('gives a PCI device only to a VM, and only where it is granted', () => {
    const nic = { type: 'pci', pci: { address: '0000:01:00.0' } } as const;
    const none = findHostAccess(undefined, { name: 'vm' });
    assert.deepEqual(findDenied(expand(nic), { ...none, gpus: ['*'] }), ['the PCI device 0000:01:00.0']);
    assert.deepEqual(findDenied(expand(nic), { ...none, pci: [nic.pci.address] }), []);
    assert.equal(describeUnsupportedSettings(expand(nic)), undefined);
    assert.match(
      describeUnsupportedSettings(expand(nic, 'container')) ?? '',
      /not supported for a container/,
    );
  });

  it('refuses a proxy without nat', () => {
    const proxy = { listen: 'tcp:0.0.0.0:80', connect: 'tcp:10.0.0.2:80' };
    assert.match(describeUnsupportedSettings(expand({ type: 'proxy', proxy })) ?? '', /it needs nat/);
  });

  it('gives huge pages only where they are granted', () => {
    const asked = { ...expand({ type: 'tpm' }), resources: { hugePages: true } };
    const none = findHostAccess(undefined, { name: 'vm' });
    assert.deepEqual(findDenied(asked, none), ['huge pages']);
    assert.deepEqual(findDenied(asked, { ...none, hugePages: true }), []);
  });
});
