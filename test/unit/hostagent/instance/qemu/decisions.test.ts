import assert from 'node:assert/strict';
import { resolveTpm } from '../../../../../src/hostagent/device/tpm.ts';
import { readProducts } from '../../../../../src/hostagent/image/remote/simplestreams.ts';
import type { RuntimeSpec } from '../../../../../src/hostagent/instance/driver.ts';
import { parseGuestAddresses } from '../../../../../src/hostagent/instance/qemu/guest/machine-addresses.ts';
import { assignSlots } from '../../../../../src/hostagent/instance/qemu/machine-shape.ts';
import { findChanges } from '../../../../../src/hostagent/instance/spec/spec-changes.ts';
import { checkDisk } from '../../../../../src/hostagent/storage/content/unpack-disk.ts';
import {
  digestHardware,
  findIncompatibility,
  parseLayout,
} from '../../../../../src/hostagent/instance/qemu/migration/layout.ts';

const gibibyte = 2 ** 30;
const nic = (id: string) =>
  ({ type: 'nic', id, name: id, bridge: 'br', hwaddr: '00:16:3e:00:00:01' }) as const;
const spec: RuntimeSpec = {
  name: 'default_vm',
  uid: 'u',
  epoch: 1,
  hostname: 'vm',
  rootfs: '/pool/rootfs',
  environment: {},
  limits: { cpuCount: 2, memoryBytes: gibibyte },
  devices: [],
  machine: { hasSecureBoot: false },
};

describe('virtual machines', () => {
  const changes: readonly (readonly [Partial<RuntimeSpec>, now: boolean, later: readonly string[]])[] = [
    [{ limits: { cpuCount: 16, memoryBytes: 2 * gibibyte } }, true, []],
    [{ limits: { cpuCount: 1, memoryBytes: 2 * gibibyte } }, true, ['cpus']],
    [{ limits: { cpuCount: 17, memoryBytes: gibibyte / 2 } }, false, ['cpus', 'memory']],
    [{ limits: { cpuCount: 2, memoryBytes: 2e9 } }, false, ['memory']],
    [{ devices: [nic('eth1')] }, true, []],
    [{ devices: [resolveTpm('t', 't').spec] }, false, ['the TPM and PCI devices']],
    [
      { machine: { hasSecureBoot: true } },
      false,
      ['virtual hardware, Secure Boot, huge pages or boot order'],
    ],
  ];
  for (const [change, now, later] of changes) {
    it(`plans the change ${JSON.stringify(change)} for a running VM`, () => {
      const { atNextStart, hasOtherLimits, plugged } = findChanges(spec, { ...spec, ...change });
      assert.deepEqual([hasOtherLimits || plugged.length > 0, atNextStart], [now, later]);
    });
  }

  const layout = {
    uid: 'u',
    hardware: digestHardware(spec),
    features: ['kvm', 'avx'],
    slots: [''],
    addedMib: [128],
    diskBytes: 512,
  };

  it('restores saved memory only on the same virtual hardware', () => {
    assert.equal(findIncompatibility(layout, { ...spec, epoch: 2 }, ['kvm', 'avx', 'avx2']), undefined);
    assert.match(findIncompatibility(layout, spec, ['kvm']) ?? '', /lacks avx$/);
    assert.match(
      findIncompatibility(layout, { ...spec, devices: [nic('a')] }, layout.features) ?? '',
      /differ from those/,
    );
  });

  it('passes only numeric values from a saved hardware layout to QEMU', () => {
    assert.deepEqual(parseLayout(JSON.stringify(layout)), layout);
    for (const forged of [{ addedMib: [-4096] }, { addedMib: ['1M,share=on'] }, { diskBytes: '1; id' }])
      assert.equal(parseLayout(JSON.stringify({ ...layout, ...forged })), undefined);
  });

  it('keeps each NIC in its slot, and fills gaps', () => {
    const first = assignSlots([], ['c', 'a', 'b'].map(nic));
    assert.equal(first.join(), 'a,b,c,,,,,');
    assert.equal(assignSlots(first, ['c', 'd'].map(nic)).join(), 'd,,c,,,,,');
    assert.throws(() => assignSlots([], Array.from('123456789', nic)), /all 8 are taken/);
  });

  it("accepts only valid addresses from a guest's report", () => {
    const own = '00:16:3e:00:00:01 enp5s0';
    const lines = [
      `${own} 10.0.0.2`,
      `${own} 10.0.0.2`,
      `${own} fe80::1`,
      '- wg0 fd00::1',
      '- \x1b[2J 10.0.0.3',
      '- a 1.2.3.999',
    ];
    assert.deepEqual(parseGuestAddresses(lines.join('\n'), [nic('eth0')]), [
      { interface: 'eth0', family: 'inet', address: '10.0.0.2', guestInterface: 'enp5s0' },
      { interface: 'wg0', family: 'inet6', address: 'fd00::1' },
    ]);
  });

  for (const [what, offset, want] of [
    ['a backing file', 15, /backing/],
    ['a data file', 79, /data file/],
    ['an enormous size', 25, /1 TiB/],
    ['another format', 0, /neither/],
  ] as const) {
    it(`refuses a disk with ${what}`, () => {
      const header = Buffer.alloc(512);
      header.write('514649fb00000003', 'hex');
      assert.equal(checkDisk(header), 'qcow2');
      header[offset] = 4;
      assert.throws(() => checkDisk(header), want);
    });
  }

  it('selects a VM image from a simplestreams server for a VM, but not for a container', () => {
    const items = {
      a: { ftype: 'lxd.tar.xz', path: 'meta', size: 1, 'combined_disk-kvm-img_sha256': 'a'.repeat(64) },
      b: { ftype: 'disk-kvm.img', path: 'disk', size: 2 },
    };
    const list = { products: { debian: { versions: { '20260101': { items } } } } };
    assert.deepEqual(
      readProducts(list, 'virtual-machine')[0]?.files.map(({ path }) => path),
      ['meta', 'disk'],
    );
    assert.deepEqual(readProducts(list), []);
  });
});
