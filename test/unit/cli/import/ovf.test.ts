import assert from 'node:assert/strict';
import { parseOvf } from '../../../../src/cli/import/parse-ovf.ts';
import { describeItem, describeOvf } from '../../../support/images/describe-ovf.ts';

describe('the descriptor of an OVA', () => {
  const parse = (parts: Parameters<typeof describeOvf>[0]) => parseOvf(describeOvf(parts), 'file');

  it('gives a BIOS VM with its name, CPUs, memory and disk', () => {
    const { instance, disk, left } = parseOvf(`\uFEFF${describeOvf()}`, 'file');
    assert.deepEqual(
      [instance.name, instance.config, instance.devices, disk, left],
      [
        'Mail & News',
        { 'limits.cpu': '2', 'limits.memory': '256MiB', 'security.csm': 'true' },
        {},
        { name: 'disk.vmdk', isGzipped: false },
        [],
      ],
    );
  });

  it("reads VMware's and VirtualBox's firmware and guest type", () => {
    const setting = (key: string, value: string) => `<vmw:Config vmw:key="${key}" vmw:value="${value}"/>`;
    const configs = [
      {
        hardware: setting('firmware', 'efi') + setting('bootOptions.efiSecureBootEnabled', 'true'),
        system: '<OperatingSystemSection vmw:osType="windows2019srv_64Guest"/>',
      },
      {
        system: `<OperatingSystemSection><vbox:OSType>Darwin_64</vbox:OSType></OperatingSystemSection>
          <vbox:Machine><Hardware><Firmware type="EFI"/></Hardware></vbox:Machine>`,
      },
    ].map((parts) => parse(parts).instance.config ?? {});
    assert.deepEqual(
      configs.map((config) => [config['security.csm'], config['security.secureboot'], config['image.os']]),
      [
        [undefined, 'true', 'Windows'],
        [undefined, 'false', undefined],
      ],
    );
  });

  it('sizes a large disk, keeps MAC addresses, and lists what is not imported', () => {
    const { instance, left } = parse({
      capacity: 'ovf:capacity="40" ovf:capacityAllocationUnits="byte * 2^30"',
      hardware: [
        '<EthernetPortItem><epasd:ResourceType>10</epasd:ResourceType><epasd:Address>080027AABBCC</epasd:Address></EthernetPortItem>',
        describeItem(17, '<rasd:HostResource>/disk/blank</rasd:HostResource>'),
        describeItem(21, '<rasd:ElementName>Serial 1</rasd:ElementName>'),
      ].join(''),
    });
    assert.equal(instance.devices?.['root']?.['size'], '40960MiB');
    assert.equal(instance.expanded_devices?.['eth0']?.['hwaddr'], '08:00:27:aa:bb:cc');
    assert.deepEqual(left, [
      'the further disk without a file, which has no stated capacity',
      'the device Serial 1',
    ]);
  });

  it('lists the further disks in their order, and leaves out one that is split', () => {
    const { dataDisks, left } = parse({
      dataDisks: [
        { file: 'ovf:href="b.vmdk"', mib: 3 },
        { mib: 5 },
        { file: 'ovf:href="c.vmdk" ovf:chunkSize="9"', mib: 1 },
      ],
    });
    assert.deepEqual(dataDisks, [
      { file: { name: 'b.vmdk', isGzipped: false }, bytes: 3 * 2 ** 20 },
      { file: undefined, bytes: 5 * 2 ** 20 },
    ]);
    assert.match(left.join(), /^the further disk c.vmdk, which is split/);
  });

  it('uses the default deployment option', () => {
    const cpus = (count: number, option: string) =>
      describeItem(
        3,
        `<rasd:VirtualQuantity>${count}</rasd:VirtualQuantity>`,
        `ovf:configuration="${option}"`,
      );
    const { instance } = parse({
      system: `<DeploymentOptionSection><Configuration ovf:id="small"/>
        <Configuration ovf:id="large" ovf:default="true"/></DeploymentOptionSection>`,
      hardware: cpus(1, 'small') + cpus(8, 'medium large'),
    });
    assert.equal(instance.config?.['limits.cpu'], '8');
  });

  for (const [text, why] of [
    [describeOvf({ file: 'ovf:href="disk.vmdk" ovf:chunkSize="100"' }), /split into chunks/],
    [describeOvf({ capacity: 'ovf:capacity="1" ovf:parentRef="d0"' }), /only the changes/],
    [describeOvf({ capacity: 'ovf:capacityAllocationUnits="constructor"' }), /unknown unit/],
    [describeOvf().replace('>2<', '>two<'), /"two"/],
    [describeOvf().replace('</Envelope>', '<VirtualSystem/></Envelope>'), /describes 2 VMs/],
    ['<!DOCTYPE a [<!ENTITY e "x">]><a>&e;</a>', /entity/i],
  ] as const)
    it(`is rejected with ${why.source}`, () => assert.throws(() => parseOvf(text, 'file'), why));
});
