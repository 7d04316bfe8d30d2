import assert from 'node:assert/strict';
import { buildNetworkSpec } from '../../../../src/hostagent/network/build-network-spec.ts';
import { buildNetwork } from '../../../support/host/parent-lab.ts';

describe('hostagent/network/build-network-spec', () => {
  const names = ['m1', 'm2', 'm3'];

  it("uses each member's own parent interface, or else the network's", () => {
    const members = [
      { name: 'm1', parent: 'eth1' },
      { name: 'm2', parent: 'eth2' },
    ];
    const network = buildNetwork('lan', { type: 'physical', parent: 'eth0', members });
    assert.deepEqual(
      names.map((name) => buildNetworkSpec(network, name).parent),
      ['eth1', 'eth2', 'eth0'],
    );
  });

  it("uses each member's own external interfaces", () => {
    const members = [
      { name: 'm1', externalInterfaces: ['eth1'] },
      { name: 'm2', externalInterfaces: ['eth2', 'eth3'] },
    ];
    const network = buildNetwork('lan', { type: 'bridge', members });
    assert.deepEqual(
      names.map((name) => buildNetworkSpec(network, name).externalInterfaces),
      [['eth1'], ['eth2', 'eth3'], []],
    );
  });
});
