import type { Cluster } from '../generated/cluster.ts';
import type { InstanceDevice, InstanceDeviceProxy, InstanceDeviceUsb } from '../generated/instance.ts';
import type { ExpandedInstance } from './expand-instance.ts';
import { coversAddress } from './proxy-address.ts';
import type { ObjectName } from '../resource.ts';

/** The host resources granted to one instance, merged from all matching entries. */
export interface HostAccess {
  readonly paths: readonly string[];
  readonly nodes: readonly string[];
  readonly datasets: readonly string[];
  readonly addresses: readonly string[];
  readonly gpus: readonly string[];
  readonly pci: readonly string[];
  readonly usb: readonly string[];
  readonly tpm: boolean;
  readonly hugePages: boolean;
  readonly nesting: boolean;
  readonly privileged: boolean;
}

/** Only who may change the Cluster can say so: a tenant may write its own instances and profiles, and not this list. */
export function findHostAccess(cluster: Cluster | undefined, instance: ObjectName): HostAccess {
  const own = (cluster?.spec?.hostAccess ?? []).filter(({ instances = [] }) =>
    namesInstance(instances, instance),
  );
  return {
    paths: own.flatMap(({ paths = [] }) => paths),
    nodes: own.flatMap(({ nodes = [] }) => nodes),
    datasets: own.flatMap(({ datasets = [] }) => datasets),
    addresses: own.flatMap(({ addresses = [] }) => addresses),
    gpus: own.flatMap(({ gpus = [] }) => gpus),
    pci: own.flatMap(({ pci = [] }) => pci),
    usb: own.flatMap(({ usb = [] }) => usb),
    tpm: own.some(({ tpm }) => tpm === true),
    hugePages: own.some(({ hugePages }) => hugePages === true),
    nesting: own.some(({ nesting }) => nesting === true),
    privileged: own.some(({ privileged }) => privileged === true),
  };
}

/** Whether any instance of the namespace may be privileged. Its users then gain nothing from privileged files. */
export function allowsPrivileged(cluster: Cluster | undefined, namespace = 'default'): boolean {
  return (cluster?.spec?.hostAccess ?? []).some(
    ({ instances = [], privileged }) =>
      privileged === true && instances.some((entry) => entry === '*' || entry.startsWith(`${namespace}/`)),
  );
}

export function namesInstance(
  entries: readonly string[],
  { namespace = 'default', name }: ObjectName,
): boolean {
  return [`${namespace}/${name}`, `${namespace}/*`, '*'].some((entry) => entries.includes(entry));
}

/** The directory that is granted and has this path in it; undefined when none has. */
export function findGrantedPath({ paths }: HostAccess, path: string): string | undefined {
  return paths.find((granted) => path === granted || path.startsWith(granted === '/' ? '/' : `${granted}/`));
}

/** Without an address: whether any NIC is granted. */
export function grantsGpu({ gpus }: Pick<HostAccess, 'gpus'>, pci: string | undefined): boolean {
  return gpus.some((granted) => fits(granted, pci));
}

/** An id that is left out stands for any. */
export function grantsUsb(
  { usb }: Pick<HostAccess, 'usb'>,
  { vendorId, productId }: Pick<InstanceDeviceUsb, 'productId' | 'vendorId'>,
): boolean {
  return usb.some((granted) => {
    const [vendor = '*', product = '*'] = granted.split(':');
    return fits(vendor, vendorId) && fits(product, productId);
  });
}

function fits(granted: string, asked: string | undefined): boolean {
  return granted === '*' || asked === undefined || granted === asked;
}

function findDeniedHardware(
  { type, gpu = {}, usb = {} }: InstanceDevice,
  access: HostAccess,
): readonly string[] {
  if (type === 'gpu' && !grantsGpu(access, gpu.pci))
    return [gpu.pci === undefined ? 'a GPU' : `the GPU ${gpu.pci}`];
  if (type === 'usb' && !grantsUsb(access, usb))
    return [`the USB device ${usb.vendorId ?? '*'}:${usb.productId ?? '*'}`];
  return type === 'tpm' && !access.tpm ? ['a TPM'] : [];
}

function findDeniedNode(
  { source, dataset }: NonNullable<InstanceDevice['unixDevice']>,
  { nodes, datasets }: HostAccess,
): readonly string[] {
  return [
    ...(nodes.includes(source) ? [] : [`the device node ${source}`]),
    ...(dataset === undefined || datasets.some((granted) => `${dataset}/`.startsWith(`${granted}/`))
      ? []
      : [`the dataset ${dataset}`]),
  ];
}

function hostAddressOf({ bind, connect, listen }: InstanceDeviceProxy): string {
  return bind === 'instance' ? connect : listen;
}

/** What an instance asks for and may not have, in words that say what would have to be allowed. */
export function findDenied(
  {
    devices,
    isMachine,
    resources,
    security,
  }: Pick<ExpandedInstance, 'devices' | 'isMachine' | 'resources' | 'security'>,
  access: HostAccess,
): readonly string[] {
  const ofDevices = [...devices.values()].flatMap(({ disk, pci, proxy, unixDevice }) => {
    const source = disk?.source;
    const address = proxy && hostAddressOf(proxy);
    return [
      ...(source?.startsWith('/') === true && findGrantedPath(access, source) === undefined
        ? [`the path ${source}`]
        : []),
      ...(unixDevice === undefined ? [] : findDeniedNode(unixDevice, access)),
      ...(pci === undefined || access.pci.includes(pci.address) ? [] : [`the PCI device ${pci.address}`]),
      ...(address === undefined || access.addresses.some((granted) => coversAddress(granted, address))
        ? []
        : [`the address ${address}`]),
    ];
  });
  // The TPM of a VM is nothing of the member's.
  const granted = { ...access, tpm: access.tpm || isMachine === true };
  const ofHardware = [...devices.values()].flatMap((device) => findDeniedHardware(device, granted));
  const ofSecurity = (['nesting', 'privileged'] as const).filter(
    (right) => security[right] === true && !access[right],
  );
  return [
    ...ofDevices,
    ...ofHardware,
    ...(isMachine && resources.hugePages === true && !access.hugePages ? ['huge pages'] : []),
    ...ofSecurity.map((right) => (right === 'nesting' ? right : 'to be privileged')),
  ];
}

export function describeDenied(
  denied: readonly string[],
  { namespace = 'default', name }: ObjectName,
): string {
  const who = `${namespace}/${name}`;
  return `the cluster does not allow ${who} ${denied.join(', ')}; an administrator can grant it in spec.hostAccess of the Cluster`;
}
