import assert from 'node:assert/strict';

import { chooseTiming } from '../../../../src/daemon/run/choose-timing.ts';

const physical = 'processor\t: 0\nflags\t\t: fpu vmx\nvmx flags\t: ept\n';
const virtual = 'processor\t: 0\nflags\t\t: fpu vmx hypervisor lahf_lm\nvmx flags\t: ept\n';
const arm = 'processor\t: 0\nFeatures\t: fp asimd\n';

describe('daemon/run/choose-timing', () => {
  it('gives a read lease only to a host that is known to be no VM', () => {
    assert.deepEqual(
      [physical, virtual, arm].map((cpuInfo) => chooseTiming({ networkLatencyMs: 20 }, cpuInfo).readLeaseMs),
      [undefined, 0, 0],
    );
  });

  it('keeps a lease that the user has set', () => {
    assert.equal(chooseTiming({ readLeaseMs: 100 }, virtual).readLeaseMs, 100);
  });
});
