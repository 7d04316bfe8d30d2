import assert from 'node:assert/strict';
import { readSpec } from '../../../../src/hostagent/instance/lxc/lxc-state.ts';
import type { RuntimeSpec } from '../../../../src/hostagent/instance/driver.ts';
import { buildCloudSeed } from '../../../../src/hostagent/instance/backend/build-cloud-seed.ts';
import { describePendingChanges, findChanges } from '../../../../src/hostagent/instance/spec/spec-changes.ts';

const nic = { name: 'eth0', bridge: 'muster0', hwaddr: '00:16:3e:01:02:03', mtu: 1_500 };
const spec: RuntimeSpec = {
  name: 'default_web',
  uid: 'u1',
  epoch: 1,
  hostname: 'web',
  rootfs: '/pool/web/rootfs',
  environment: { A: '1' },
  limits: { cpuCount: 2 },
  devices: [{ type: 'nic', id: 'mv0123456789ab', ...nic }],
};
const narrow = [{ type: 'nic', id: 'mv0123456789ab', ...nic, mtu: 1_400 }] as const;
const nothing = {
  hasOtherLimits: false,
  unplugged: [],
  plugged: [],
  atNextStart: [],
  atFirstBoot: [],
  needsMoreIds: false,
};

describe('hostagent/instance/spec/spec-changes', () => {
  const cases: readonly {
    readonly name: string;
    readonly wanted: Partial<RuntimeSpec>;
    readonly want: Partial<ReturnType<typeof findChanges>>;
  }[] = [
    { name: 'nothing in the same', wanted: {}, want: {} },
    { name: 'nothing in another placement', wanted: { epoch: 2 }, want: {} },
    { name: 'limits, which can change at once', wanted: { limits: {} }, want: { hasOtherLimits: true } },
    {
      name: 'by name what waits for the next start',
      wanted: { environment: {}, hostname: 'other' },
      want: { atNextStart: ['hostname', 'environment'] },
    },
    {
      name: 'a device that is another by now',
      wanted: { devices: [{ type: 'nic', id: 'mv0123456789ab', ...nic, bridge: 'other' }] },
      want: {
        unplugged: spec.devices,
        plugged: [{ type: 'nic', id: 'mv0123456789ab', ...nic, bridge: 'other' }],
      },
    },
    { name: 'no card to take out for its MTU', wanted: { devices: narrow }, want: { plugged: narrow } },
  ];
  for (const { name, wanted, want } of cases) {
    it(`finds ${name}`, () => {
      assert.deepEqual(findChanges(spec, { ...spec, ...wanted }), { ...nothing, ...want });
    });
  }

  it('finds that the MTU of a VM waits for its next start', () => {
    const machine: RuntimeSpec = { ...spec, machine: { hasSecureBoot: false } };
    const changes = findChanges(machine, { ...machine, devices: narrow });
    assert.deepEqual(changes, { ...nothing, atNextStart: ['the MTU'] });
  });

  describe("cloud-init's data", () => {
    const seed = (userData: string, annotations = {}) => ({
      cloudInit: buildCloudSeed({ name: 'web', uid: spec.uid, annotations }, { userData }),
    });
    const vm = { machine: { hasSecureBoot: false } };
    const keys = { seedInputs: { sshAuthorizedKeys: ['key'] } };
    for (const [name, before, after, isApplied] of [
      ['changed user data', seed('a'), seed('b'), false],
      ['removed user data', seed('a'), {}, false],
      ['new SSH keys', seed('a'), { ...seed('a'), ...keys }, false],
      ["a container's first user data", {}, seed('a'), true],
      ["a VM's first user data", vm, { ...vm, ...seed('a') }, false],
      ['another instance ID', seed('a'), seed('b', { 'muster.dev/cloud-init-id': 'old' }), true],
    ] as const)
      it(`${isApplied ? 'promises' : 'does not promise'} that a restart applies ${name}`, () => {
        const changes = findChanges({ ...spec, ...before }, { ...spec, ...after });
        assert.equal(changes.atNextStart.length, Number(isApplied));
        assert.match(
          describePendingChanges(changes)?.message ?? '',
          isApplied ? /^takes effect/ : /^a restart does not/,
        );
      });
  });

  it('asks for no restart that would fail for lack of IDs on the disk', () => {
    const larger = { ...spec, idCount: 131_072 };
    const findReason = (from: RuntimeSpec, to: RuntimeSpec) =>
      describePendingChanges(findChanges(from, to))?.reason;
    assert.equal(findReason(spec, { ...larger, environment: {} }), 'NotAppliedByRestart');
    assert.equal(findReason(larger, { ...spec, idCount: 65_536 }), 'RestartNeeded');
  });

  it('finds no change after an upgrade from a release with another record format', () => {
    const { devices: _devices, ...rest } = spec;
    const earlier = readSpec({ ...rest, nics: [{ hostName: 'mv0123456789ab', ...nic }] });
    assert(earlier !== undefined);
    assert.deepEqual(findChanges(earlier, spec), nothing);
  });

  it('ignores extra fields that a later release has recorded', () => {
    const later: RuntimeSpec & { readonly isLater: boolean } = { ...spec, isLater: true };
    assert.deepEqual(findChanges(later, spec), nothing);
  });
});
