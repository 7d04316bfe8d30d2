import assert from 'node:assert/strict';
import { toLxdInstance } from '../../../src/lxd/views/instance-view.ts';
import { toLxdInstanceState, type Usage } from '../../../src/lxd/views/state-view.ts';
import { buildInstance } from '../../support/build-objects.ts';

describe('lxd: the state of a running VM', () => {
  const addresses = [
    { interface: 'eth0', guestInterface: 'enp5s0', family: 'inet', address: '10.0.0.2' } as const,
  ];
  const vm = buildInstance('vm', {
    spec: { type: 'virtual-machine' },
    status: { state: 'Running', addresses },
  });
  const view = toLxdInstance(vm, {
    profiles: new Map(),
    images: new Map(),
    poolsOfVolumes: new Map(),
    dialect: 'lxd',
  });
  const show = (usage?: Usage) =>
    toLxdInstanceState(vm, view, usage, new Map()) as { processes: number; network: object };

  it('has -1 processes until its agent has reported them', () => {
    const usage = { cpuSeconds: 1, memoryBytes: 1, processCount: 7, interfaces: {} };
    const states = [show(), show(usage), show({ ...usage, isFromGuest: true })];
    assert.deepEqual(
      states.map(({ processes }) => processes),
      [-1, -1, 7],
    );
  });

  it('names its NICs as the guest does', () => {
    assert.deepEqual(Object.keys(show().network), ['enp5s0', 'lo']);
  });
});
