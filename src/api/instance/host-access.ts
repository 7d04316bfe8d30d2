import type { NetworkGrant } from '../generated/network.ts';
import type { Cluster, ClusterSpec } from '../generated/cluster.ts';
import type { InstanceDevice, InstanceDeviceProxy, InstanceDeviceUsb } from '../generated/instance.ts';
import type { Network } from '../generated/network.ts';
import type { ExpandedInstance } from './expand-instance.ts';
import { coversAddress } from './proxy-address.ts';
import type { ObjectName } from '../resource.ts';
import { parseIdSpan, parseRawIdmap, type IdRange } from './raw-idmap.ts';
import { listRawLines } from './raw-lines.ts';
import { listHostSysctls } from './sysctl.ts';
import { quoteForShell } from '../../base/quote-for-shell.ts';

export type HostGrant = NonNullable<ClusterSpec['hostAccess']>[number];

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
  readonly kernelModules: readonly string[];
  readonly sysctls: readonly string[];
  readonly uids: readonly string[];
  readonly gids: readonly string[];
  readonly rawLxc: boolean;
}

export type Grantee = ObjectName & { readonly uid?: string | undefined };

export function isGrantFor(
  {
    instances = [],
    instanceUID,
  }: Pick<NetworkGrant, 'instanceUID'> & { readonly instances?: readonly string[] | undefined },
  instance: Grantee,
): boolean {
  return entriesMatchInstance(instances, instance) && (instanceUID ?? instance.uid) === instance.uid;
}

/** Returns the instance's grants. They are in the Cluster, because tenants can edit their own instances and profiles. */
export function findHostAccess(cluster: Cluster | undefined, instance: Grantee): HostAccess {
  const own = (cluster?.spec?.hostAccess ?? []).filter((grant) => isGrantFor(grant, instance));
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
    kernelModules: own.flatMap(({ kernelModules = [] }) => kernelModules),
    sysctls: own.flatMap(({ sysctls = [] }) => sysctls),
    uids: own.flatMap(({ uids = [] }) => uids),
    gids: own.flatMap(({ gids = [] }) => gids),
    rawLxc: own.some(({ rawLxc }) => rawLxc === true),
  };
}

/** Whether the namespace may have privileged instances. If so, files from a privileged disk give its users no new rights. */
export function allowsPrivileged(cluster: Cluster | undefined, namespace = 'default'): boolean {
  return (cluster?.spec?.hostAccess ?? []).some(
    ({ instances = [], privileged }) =>
      privileged === true && instances.some((entry) => entry === '*' || entry.startsWith(`${namespace}/`)),
  );
}

export function entriesMatchInstance(
  entries: readonly string[],
  { namespace = 'default', name }: ObjectName,
): boolean {
  return [`${namespace}/${name}`, `${namespace}/*`, '*'].some((entry) => entries.includes(entry));
}

/** Returns the granted directory that contains `path`, or undefined. */
export function findGrantedPath({ paths }: HostAccess, path: string): string | undefined {
  return paths.find(
    (granted) =>
      path === granted ||
      (path.startsWith(granted === '/' ? '/' : `${granted}/`) && staysBelow(path.slice(granted.length))),
  );
}

function staysBelow(path: string): boolean {
  let depth = 0;
  for (const name of path.split('/')) {
    if (name !== '' && name !== '.') depth += name === '..' ? -1 : 1;
    if (depth < 0) return false;
  }
  return true;
}

/** If `pci` is undefined, returns whether any GPU is granted. */
export function grantsGpu({ gpus }: Pick<HostAccess, 'gpus'>, pci: string | undefined): boolean {
  return gpus.some((granted) => fits(granted, pci));
}

/** An omitted ID matches any. */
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

/** A host resource that is asked for and not granted. */
export interface HostAccessDenial {
  /** The resource as messages describe it, such as "the path /srv". */
  readonly what: string;
  /** The field of a grant that allows it. */
  readonly field: keyof HostAccess;
  /** The entry to add, if the field is a list. */
  readonly entry?: string;
}

type RequestedSettings = Pick<
  ExpandedInstance,
  'devices' | 'isMachine' | 'linux' | 'raw' | 'resources' | 'security'
>;

function deny(
  isDenied: boolean,
  what: string,
  field: HostAccessDenial['field'],
  entry?: string,
): readonly HostAccessDenial[] {
  return isDenied ? [{ what, field, ...(entry !== undefined && { entry }) }] : [];
}

function listDeniedHardware(
  { type, gpu = {}, usb = {} }: InstanceDevice,
  access: HostAccess,
): readonly HostAccessDenial[] {
  if (type === 'gpu')
    return deny(
      !grantsGpu(access, gpu.pci),
      gpu.pci === undefined ? 'a GPU' : `the GPU ${gpu.pci}`,
      'gpus',
      gpu.pci ?? '*',
    );
  if (type !== 'usb') return deny(type === 'tpm' && !access.tpm, 'a TPM', 'tpm');
  const ids = `${usb.vendorId ?? '*'}:${usb.productId ?? '*'}`;
  return deny(
    !grantsUsb(access, usb),
    `the USB device ${ids}`,
    'usb',
    usb.vendorId === undefined ? '*' : ids,
  );
}

function listDeniedNode(
  { source, dataset }: NonNullable<InstanceDevice['unixDevice']>,
  { nodes, datasets }: HostAccess,
): readonly HostAccessDenial[] {
  const isOutside = (name: string): boolean =>
    !datasets.some((granted) => `${name}/`.startsWith(`${granted}/`));
  return [
    ...deny(!nodes.includes(source), `the device node ${source}`, 'nodes', source),
    ...(dataset === undefined ? [] : deny(isOutside(dataset), `the dataset ${dataset}`, 'datasets', dataset)),
  ];
}

function listDeniedDevice(
  { disk, pci, proxy, unixDevice }: InstanceDevice,
  access: HostAccess,
): readonly HostAccessDenial[] {
  const source = disk?.source ?? '';
  const isDeniedPath = source.startsWith('/') && findGrantedPath(access, source) === undefined;
  return [
    ...deny(isDeniedPath, `the path ${source}`, 'paths', source.replace(/(?<=.)\/+$/, '')),
    ...(unixDevice === undefined ? [] : listDeniedNode(unixDevice, access)),
    ...(pci === undefined
      ? []
      : deny(!access.pci.includes(pci.address), `the PCI device ${pci.address}`, 'pci', pci.address)),
    ...(proxy === undefined ? [] : listDeniedAddress(proxy, access)),
  ];
}

function listDeniedAddress(
  { bind, connect, listen }: InstanceDeviceProxy,
  { addresses }: HostAccess,
): readonly HostAccessDenial[] {
  const address = bind === 'instance' ? connect : listen;
  const isGranted = addresses.some((granted) => coversAddress(granted, address));
  return deny(!isGranted, `the address ${address}`, 'addresses', address);
}

function listDeniedKernel(
  { linux, raw = {} }: RequestedSettings,
  access: HostAccess,
): readonly HostAccessDenial[] {
  // modprobe treats dashes and underscores as equivalent.
  const modules = access.kernelModules.map((name) => name.replaceAll('-', '_'));
  const grantsModule = (name: string): boolean => modules.some((one) => fits(one, name.replaceAll('-', '_')));
  return [
    ...(linux?.kernelModules ?? []).flatMap((name) =>
      deny(!grantsModule(name), `the kernel module ${name}`, 'kernelModules', name),
    ),
    ...listHostSysctls(linux).flatMap((name) =>
      deny(!access.sysctls.includes(name), `the host's sysctl ${name}`, 'sysctls', name),
    ),
    ...parseRawIdmap(raw.idmap).ranges.flatMap((range) => listDeniedIds(range, access)),
    ...deny(listRawLines(raw.lxc).length > 0 && !access.rawLxc, 'raw.lxc', 'rawLxc'),
  ];
}

function listDeniedIds({ type, host, count }: IdRange, access: HostAccess): readonly HostAccessDenial[] {
  const field = `${type}s` as const;
  const isGranted = access[field]
    .map(parseIdSpan)
    .some((span) => span !== undefined && span.first <= host && host + count <= span.first + span.count);
  const ids = count === 1 ? `${host}` : `${host}-${host + count - 1}`;
  return deny(!isGranted, `the host's ${type} ${ids}`, field, ids);
}

/** Returns the host resources that an instance requests but was not granted. */
export function listDeniedHostAccess(
  asked: RequestedSettings,
  access: HostAccess,
): readonly HostAccessDenial[] {
  const { devices, isMachine = false, resources, security } = asked;
  // A VM's TPM is not a host resource, so it needs no grant.
  const granted = { ...access, tpm: access.tpm || isMachine };
  return [
    ...[...devices.values()].flatMap((device) => listDeniedDevice(device, access)),
    ...[...devices.values()].flatMap((device) => listDeniedHardware(device, granted)),
    ...deny(isMachine && resources.hugePages === true && !access.hugePages, 'huge pages', 'hugePages'),
    ...deny(security.nesting === true && !access.nesting, 'nesting', 'nesting'),
    ...deny(security.privileged === true && !access.privileged, 'to be privileged', 'privileged'),
    ...listDeniedKernel(asked, access),
  ];
}

export function describeDeniedHostAccess(
  denied: readonly HostAccessDenial[],
  { namespace = 'default', name }: ObjectName,
): string {
  const who = `${namespace}/${name}`;
  const words = new Set(denied.map(({ field, entry = 'true' }) => `${field}=${entry}`));
  return describeRefusal(who, [...new Set(denied.map(({ what }) => what))], [who, ...words]);
}

/** Returns undefined unless the network has `raw.dnsmasq` without a grant. */
export function describeDeniedDnsmasq(
  cluster: Cluster | undefined,
  { metadata: { name }, spec }: Network,
): string | undefined {
  const isGranted = (cluster?.spec?.hostAccess ?? []).some(
    ({ networks = [], rawDnsmasq }) => rawDnsmasq === true && networks.some((one) => fits(one, name)),
  );
  return isGranted || listRawLines(spec.raw?.dnsmasq).length === 0
    ? undefined
    : describeRefusal(`network ${name}`, ['raw.dnsmasq'], ['--network', name, 'rawDnsmasq=true']);
}

/** The grants that a network needs. */
export function listNetworkGrants({ metadata, spec }: Network): readonly HostGrant[] {
  return listRawLines(spec.raw?.dnsmasq).length === 0
    ? []
    : [{ networks: [metadata.name], rawDnsmasq: true }];
}

/** Describes a missing grant. The suggested command is quoted, because callers append more text to the message. */
function describeRefusal(who: string, denied: readonly string[], words: readonly string[]): string {
  const quoted = words.map((word) => (/^[\w=/:.,@+-]+$/.test(word) ? word : quoteForShell(word)));
  return `the cluster does not allow ${who} ${denied.join(', ')}; an administrator can grant it in spec.hostAccess of the Cluster with "muster cluster grant ${quoted.join(' ')}"`;
}
