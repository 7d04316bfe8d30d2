import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { chooseAddressBits } from '../../../../../src/hostagent/instance/qemu/cpu/address-bits.ts';
import { readIommuBits } from '../../../../../src/hostagent/instance/qemu/cpu/read-iommu-bits.ts';

describe('the address bits of a VM with a PCI device', () => {
  it('are limited by an Intel IOMMU', async () => {
    const directory = mkdtempSync(join(tmpdir(), 'muster-iommu-'));
    using _ = { [Symbol.dispose]: () => rmSync(directory, { recursive: true }) };
    const spec = {
      devices: [{ type: 'pci', id: 'gpu', address: '' }],
      limits: { memoryBytes: 2 ** 32 },
    } as const;
    assert.equal(chooseAddressBits(spec, await readIommuBits(directory)), 46);
    mkdirSync(join(directory, 'dmar0/intel-iommu'), { recursive: true });
    writeFileSync(join(directory, 'dmar0/intel-iommu/cap'), 'd2008c40660462\n');
    assert.equal(chooseAddressBits(spec, await readIommuBits(directory)), 39);
  });
});
