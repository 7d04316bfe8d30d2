import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import type { RuntimeSpec } from '../../../../../src/hostagent/instance/driver.ts';
import {
  RunningContainers,
  type RunningContainersDeps,
} from '../../../../../src/hostagent/instance/lxc/running-containers.ts';
import {
  describePendingChanges,
  findChanges,
} from '../../../../../src/hostagent/instance/spec/spec-changes.ts';

const spec: RuntimeSpec = {
  name: 'default_web',
  uid: 'u1',
  epoch: 1,
  hostname: 'web',
  rootfs: '/rootfs',
  environment: {},
  limits: {},
  devices: [],
};

describe('hostagent/instance/lxc/running-containers', () => {
  // This process stands for the container's init.
  const [, ownBase = 0] = readFileSync('/proc/self/uid_map', 'utf8').trim().split(/\s+/).map(Number);
  const cases = [
    ["asks for a restart if an earlier release gave it the host's whole range", ownBase, {}, 'RestartNeeded'],
    ['asks for none if it has its own IDs', ownBase + 65_536, {}, undefined],
    ['asks for none if this release started it', ownBase, { hasDeviceRules: false }, undefined],
  ] as const;
  for (const [title, base, recorded, reason] of cases) {
    it(title, async () => {
      const deps = { directory: '/nonexistent', host: { idMap: { base, count: 1_000_000 } } };
      const running = new RunningContainers(deps as RunningContainersDeps); // reading needs no more
      const start = { atMs: 0, bootId: '', spec, attachments: {}, isOpen: true, ...recorded };
      const runsWith = await running.readSpec(spec.name, process.pid, start);
      assert.equal(describePendingChanges(findChanges(runsWith, spec))?.reason, reason);
    });
  }
});
