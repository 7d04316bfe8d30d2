import assert from 'node:assert/strict';
import { setImmediate } from 'node:timers/promises';
import { findCpuBaseline } from '../../../../../src/api/placement/live-move.ts';
import type { RuntimeSpec } from '../../../../../src/hostagent/instance/driver.ts';
import {
  formatCpuArgument,
  type CpuChoice,
  type ExpandedCpu,
} from '../../../../../src/hostagent/instance/qemu/cpu/cpu-model.ts';
import { createAcceleratorFinder } from '../../../../../src/hostagent/instance/qemu/find-accelerator.ts';
import { fitHotplugMib } from '../../../../../src/hostagent/instance/qemu/cpu/address-bits.ts';
import {
  digestHardware,
  findIncompatibility,
  parseLayout,
} from '../../../../../src/hostagent/instance/qemu/migration/layout.ts';
import { buildQemuLaunch } from '../../../../../src/hostagent/instance/qemu/qemu-args.ts';
import { systemClock } from '../../../../../src/base/clock.ts';

const numbers = { family: 6, model: 85, stepping: 4, 'min-level': 13, 'min-xlevel': 2_147_483_656 };
const cpu = (flags: string, vendor = 'GenuineIntel'): ExpandedCpu => ({
  vendor,
  flags: flags.split(' '),
  numbers,
});
const spec: RuntimeSpec = {
  name: 'default_vm',
  uid: 'u',
  epoch: 1,
  hostname: 'vm',
  rootfs: '/r',
  environment: {},
  limits: {},
  devices: [],
};
const layout = {
  uid: 'u',
  hardware: digestHardware(spec),
  features: ['kvm', 'GenuineIntel', 'avx'],
  slots: [''],
  addedMib: [],
  diskBytes: 512,
};

describe('virtual machines: the CPU', () => {
  const pinned = 'family=6,model=85,stepping=4,min-level=13,min-xlevel=2147483656';
  const options: readonly (readonly [string, Partial<CpuChoice>, string])[] = [
    ['a first boot', { own: cpu('avx') }, 'host,vmx=off,svm=off'],
    ['a boot with nesting', { own: cpu('avx vmx'), isNesting: true }, 'host,vmx=on,svm=off'],
    [
      'a move to a richer member',
      { own: cpu('amx avx avx2'), resumed: { cpu: cpu('avx') } },
      `host,vmx=off,svm=off,amx=off,avx2=off,${pinned}`,
    ],
    ['a move of a VM that an earlier release has booted', { own: cpu('avx'), resumed: {} }, 'host'],
    ['a baseline', { baseline: 'EPYC-Rome,xsaves=off' }, 'EPYC-Rome,xsaves=off,vmx=off,svm=off,enforce'],
    [
      'a baseline with nesting',
      { baseline: 'EPYC', own: cpu('svm'), isNesting: true },
      'EPYC,vmx=off,svm=on,enforce',
    ],
    ['emulation', { accelerator: 'tcg' }, 'Westmere'],
  ];
  for (const [what, choice, want] of options)
    it(`of ${what} is ${want}`, () =>
      assert.equal(formatCpuArgument({ accelerator: 'kvm', ...choice }), want));

  it('is part of the command line for KVM', () => {
    const { options: jail, words } = buildQemuLaunch(spec, [], 'kvm', { hotplugMib: 11_264 });
    const valueOf = (name: string) => words[words.indexOf(name) + 1];
    assert.deepEqual(
      [jail.includes('--kvm'), ...['-accel', '-cpu', '-m'].map(valueOf)],
      [
        true,
        'kvm',
        'host,vmx=off,svm=off,host-phys-bits=on,host-phys-bits-limit=39',
        '1073741824B,slots=16,maxmem=12884901888B',
      ],
    );
  });

  it('takes the flags of a baseline, also in saved memory', () => {
    const cpuModel = findCpuBaseline(
      { spec: { cpuBaselines: [{ model: 'EPYC-Rome', flags: ['-xsaves', '+sse4.2'] }] } },
      undefined,
    );
    assert.equal(cpuModel, 'EPYC-Rome,xsaves=off,sse4.2=on');
    assert.equal(parseLayout(JSON.stringify({ ...layout, cpuModel }))?.cpuModel, cpuModel);
  });

  it('is compared by what QEMU has expanded, and not by what the kernel lists', () => {
    const saved = { ...layout, features: [...layout.features, 'made_up'], cpu: cpu('avx avx2') };
    assert.equal(findIncompatibility(saved, spec, layout.features, cpu('amx avx avx2')), undefined);
    assert.match(findIncompatibility(saved, spec, layout.features, cpu('avx')) ?? '', /lacks avx2$/);
    assert.match(
      findIncompatibility(saved, spec, layout.features, cpu('avx avx2', 'AuthenticAMD')) ?? '',
      /lacks GenuineIntel$/,
    );
    assert.match(findIncompatibility(saved, spec, ['tcg']) ?? '', /lacks kvm/);
  });

  it('saved by an earlier release is compared ignoring kernel-defined flags', () => {
    assert.equal(
      findIncompatibility(
        { ...layout, features: [...layout.features, 'invpcid_single'] },
        spec,
        layout.features,
      ),
      undefined,
    );
  });

  it('is refused in a saved layout if it could inject QEMU arguments', () => {
    const saved = { ...layout, cpu: cpu('avx'), hotplugMib: 0 };
    assert.deepEqual(parseLayout(JSON.stringify(saved)), saved);
    for (const forged of [
      { cpu: { ...cpu('avx'), numbers: { ...numbers, model: '1,vmx=on' } } },
      { hotplugMib: '1,x' },
      { cpuModel: 'EPYC,model-id=x' },
    ])
      assert.equal(parseLayout(JSON.stringify({ ...saved, ...forged })), undefined);
  });

  for (const [memoryMib, bits, want] of [
    [1_024, 46, 32_768],
    [1_024, 39, 32_768],
    [1_024, 36, 11_264],
    [16_384, 36, 0],
  ] as const)
    it(`with ${bits} address bits and ${memoryMib} MiB can add ${want} MiB`, () =>
      assert.equal(fitHotplugMib(memoryMib, bits), want));

  it('is emulated after a failed probe only until a later one succeeds', async () => {
    const answers = ['tcg', 'kvm'] as ('kvm' | 'tcg')[];
    let nowMs = 0;
    const find = createAcceleratorFinder({ ...systemClock, monotonicMs: () => nowMs }, () =>
      Promise.resolve(answers.shift() ?? 'tcg'),
    );
    const seen = [];
    for (nowMs of [0, 60_000, 300_000, 300_001, 900_000, 900_001]) {
      seen.push(await find());
      await setImmediate();
    }
    assert.deepEqual(seen, ['tcg', 'tcg', 'tcg', 'kvm', 'kvm', 'kvm']);
  });
});
