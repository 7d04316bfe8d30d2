import assert from 'node:assert/strict';
import {
  chooseAddressBits,
  findAddressWidthProblem,
  fitHotplugMib,
} from '../../../../../src/hostagent/instance/qemu/cpu/address-bits.ts';
import { formatCpuArgument } from '../../../../../src/hostagent/instance/qemu/cpu/cpu-model.ts';
import { parseLayout } from '../../../../../src/hostagent/instance/qemu/migration/layout.ts';

const gpu = { type: 'pci', id: 'gpu', name: 'gpu', address: '0000:01:00.0' } as const;
const layout = { uid: 'u', hardware: 'h', features: ['kvm'], slots: [], addedMib: [], diskBytes: 512 };

describe('virtual machines: physical address bits', () => {
  for (const [memoryMib, plain, withGpu] of [
    [256, 39, 42],
    [4_096, 39, 46],
    [428 * 1_024, 39, 52],
    [429 * 1_024, 40, 52],
    [930 * 1_024, 41, 53],
  ] as const)
    it(`are ${plain} for ${memoryMib} MiB, with all memory hotplug, and ${withGpu} with a PCI device`, () => {
      const limits = { memoryBytes: memoryMib * 2 ** 20 };
      assert.deepEqual(
        [
          chooseAddressBits({ limits, devices: [] }),
          fitHotplugMib(memoryMib, plain),
          chooseAddressBits({ limits, devices: [gpu] }),
        ],
        [plain, 32_768, withGpu],
      );
    });

  it('are limited under KVM, also with a CPU baseline', () => {
    assert.deepEqual(
      (['kvm', 'tcg'] as const).map((accelerator) =>
        formatCpuArgument({ accelerator, baseline: 'EPYC', addressBits: 39 }),
      ),
      ['EPYC,vmx=off,svm=off,enforce,host-phys-bits=on,host-phys-bits-limit=39', 'EPYC,enforce'],
    );
  });

  it('must exist on the member that resumes the VM', () => {
    for (const booted of [{ addressBits: 42 }, { hostAddressBits: 42 }]) {
      const saved = parseLayout(JSON.stringify({ ...layout, ...booted })) ?? assert.fail('no layout');
      assert.equal(findAddressWidthProblem(saved, 42), undefined);
      assert.match(
        findAddressWidthProblem(saved, 39) ?? '',
        /has 39 physical address bits, and the VM booted with 42/,
      );
    }
  });

  it('are not compared for memory that an earlier release has saved', () =>
    assert.equal(
      findAddressWidthProblem(parseLayout(JSON.stringify(layout)) ?? assert.fail('no layout'), 36),
      undefined,
    ));

  it('are refused in a saved layout unless they are a plausible number', () => {
    for (const addressBits of ['39,vmx=on', 39.5, 0, 300, null])
      assert.equal(parseLayout(JSON.stringify({ ...layout, addressBits })), undefined);
  });
});
