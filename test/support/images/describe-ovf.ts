interface Parts {
  readonly file?: string;
  readonly capacity?: string;
  /** Further disks. One without a file is empty. */
  readonly dataDisks?: readonly { readonly file?: string; readonly mib: number }[];
  /** More elements in the hardware section, and in the system. */
  readonly hardware?: string;
  readonly system?: string;
}

export const describeItem = (type: number, more: string, attributes = ''): string =>
  `<Item ${attributes}><rasd:ResourceType>${type}</rasd:ResourceType>${more}</Item>`;

/** A descriptor in VMware's style: two CPUs, 256 MiB, and the disk in disk.vmdk. */
export function describeOvf({
  file = 'ovf:href="disk.vmdk"',
  capacity = 'ovf:capacity="2" ovf:capacityAllocationUnits="byte * 2^20"',
  dataDisks = [],
  hardware = '',
  system = '',
}: Parts = {}): string {
  const files = dataDisks.map((one, at) =>
    one.file === undefined ? '' : `<File ovf:id="more${at}" ${one.file}/>`,
  );
  const disks = dataDisks.map(
    (one, at) =>
      `<Disk ovf:diskId="data${at}" ${one.file === undefined ? '' : `ovf:fileRef="more${at}"`} ovf:capacity="${one.mib * 2 ** 20}"/>`,
  );
  const items = dataDisks.map((_, at) =>
    describeItem(17, `<rasd:HostResource>ovf:/disk/data${at}</rasd:HostResource>`),
  );
  return `<?xml version="1.0" encoding="UTF-8"?>
<Envelope xmlns="http://schemas.dmtf.org/ovf/envelope/1">
  <References><File ovf:id="file1" ${file}/>${files.join('')}</References>
  <DiskSection><Disk ovf:diskId="d1" ovf:fileRef="file1" ${capacity}/>${disks.join('')}</DiskSection>
  <VirtualSystem ovf:id="id">
    <Name>Mail &amp; News</Name>${system}
    <VirtualHardwareSection>
      ${describeItem(3, '<rasd:VirtualQuantity>2</rasd:VirtualQuantity>')}
      ${describeItem(4, '<rasd:AllocationUnits>byte * 2^20</rasd:AllocationUnits><rasd:VirtualQuantity>256</rasd:VirtualQuantity>')}
      ${describeItem(17, '<rasd:HostResource>ovf:/disk/d1</rasd:HostResource>')}
      ${items.join('')}${hardware}
    </VirtualHardwareSection>
  </VirtualSystem>
</Envelope>
`;
}
