import assert from 'node:assert/strict';
import { deviceId, nicHwaddr } from '../../../../src/api/instance/device-names.ts';
import {
  instanceHostName,
  parseInstanceHostName,
  volumeName,
} from '../../../../src/hostagent/shared/instance-names.ts';
import {
  gatewayHwaddr,
  networkInterfaceName,
  networkLabel,
} from '../../../../src/hostagent/shared/network-names.ts';

describe('hostagent/shared/instance-names', () => {
  it('parses the names that it generates', () => {
    const name = { namespace: 'team-a', name: 'web.1' };
    assert.deepEqual(parseInstanceHostName(instanceHostName(name.namespace, name.name)), name);
  });

  it('knows a directory that is not an instance', () => {
    assert.deepEqual(
      [parseInstanceHostName('lost+found'), parseInstanceHostName('a_b_c')],
      [undefined, undefined],
    );
  });

  it('gives each device an interface name that the kernel accepts', () => {
    const names = ['eth0', 'eth1'].map((device) => deviceId('6f1c2d3e', device));
    assert(names.every((name) => name.length <= 15));
    assert.notEqual(names[0], names[1]);
  });

  it('generates a deterministic MAC address', () => {
    assert.match(nicHwaddr('u', 'eth0'), /^00:16:3e(:[0-9a-f]{2}){3}$/);
    assert.equal(nicHwaddr('u', 'eth0'), nicHwaddr('u', 'eth0'));
    assert.notEqual(nicHwaddr('u', 'eth0'), nicHwaddr('v', 'eth0'));
    assert.match(gatewayHwaddr('u'), /^00:16:3e(:[0-9a-f]{2}){3}$/);
  });

  it('never reuses the volume name of an earlier instance with the same name', () => {
    assert.notEqual(volumeName('default_web', 'u1'), volumeName('default_web', 'u2'));
  });

  it("uses a network's name as its interface name if the kernel accepts it", () => {
    const names = ['muster0', 'lo', 'default', 'all', 'a-network-with-a-long-name'].map(networkInterfaceName);
    assert.equal(names[0], 'muster0');
    assert(names.slice(1).every((name) => /^mb[0-9a-f]{12}$/.test(name)));
  });

  it('keeps the label of a network named default that is not a bridge', () => {
    assert.equal(networkLabel('default', 'ovn'), 'default');
    assert.equal(networkLabel('default', 'bridge'), networkInterfaceName('default'));
  });
});
