import { parseXml, XmlElement } from '@rgrove/parse-xml';
import { vmDefaults } from '../../api/instance/machines.ts';
import { describeError } from '../../base/describe-error.ts';
import { mebibyte } from '../../base/sizes.ts';
import { printableText } from '../../base/tar/entry.ts';
import type { LxdInstance, LxdConfigMap } from '../../lxd/lxd-objects.ts';
import { placeholderPoolName } from './backup.ts';

export interface DiskFile {
  readonly name: string;
  readonly isGzipped: boolean;
}

export interface Appliance {
  readonly instance: LxdInstance;
  /** The file of the first disk. */
  readonly disk: DiskFile;
  /** The other disks. One without a file is empty. */
  readonly dataDisks: readonly { readonly file: DiskFile | undefined; readonly bytes: number }[];
  readonly left: readonly string[];
}

/** CIM's resource types. */
const types = { cpu: '3', memory: '4', nic: '10', disk: '17' };
/**
 * The hardware that is ignored: controllers, floppy and CD drives, graphics and sound. A VM has its own, or does not
 * need them.
 */
const needless = new Set(['1', '5', '6', '14', '15', '16', '20', '23', '24', '35']);
const unitBytes: Readonly<Record<string, number>> = { kilo: 2 ** 10, mega: 2 ** 20, giga: 2 ** 30 };

/** Translates an OVF descriptor (DSP0243, versions 0.9 to 2) into LXD's terms. Exporters differ in their prefixes, so those are ignored. */
export function parseOvf(text: string, fileName: string): Appliance {
  const envelope = parseEnvelope(text);
  const systems = findAll(envelope, 'VirtualSystem');
  const [system] = systems;
  if (system === undefined || systems.length > 1)
    throw new Error(`it describes ${systems.length} VMs; export each VM to a file of its own`);
  const items = listItems(envelope, system);
  const ofType = (type: string) => items.filter((item) => textOf(item, 'ResourceType') === type);
  const [root, ...others] = ofType(types.disk).map((item) => describeDisk(envelope, item));
  if (root?.name === undefined) throw new Error('its first disk has no file in the archive');
  if (root.refusal !== undefined) throw new Error(`its disk ${printableText(root.name)} ${root.refusal}`);
  const [cpu] = ofType(types.cpu);
  const [memory] = ofType(types.memory);
  const size = `${Math.ceil(root.bytes / mebibyte)}MiB`;
  const instance: LxdInstance = {
    name: textOf(system, 'Name') ?? attributeOf(system, 'id') ?? fileName,
    type: 'virtual-machine',
    profiles: ['default'],
    config: {
      ...(cpu && { 'limits.cpu': `${readQuantity(cpu, 'number of CPUs')}` }),
      ...(memory && { 'limits.memory': `${Math.ceil(readMemoryBytes(memory) / mebibyte)}MiB` }),
      ...describeFirmware(system),
    },
    devices:
      root.bytes > vmDefaults.diskBytes
        ? { root: { type: 'disk', path: '/', pool: placeholderPoolName, size } }
        : {},
    // Treated as if from a profile, so that a NIC whose network does not exist here follows the local profiles.
    expanded_devices: Object.fromEntries(
      ofType(types.nic).map((item, index) => [`eth${index}`, describeNic(item)]),
    ),
  };
  const known = new Set([...Object.values(types), ...needless]);
  const left = [
    ...others
      .filter((disk) => !canImport(disk))
      .map(
        ({ name = 'without a file', refusal = 'has no stated capacity' }) =>
          `the further disk ${name}, which ${refusal}`,
      ),
    ...items
      .filter((item) => !known.has(textOf(item, 'ResourceType') ?? ''))
      .map(
        (item) => `the device ${textOf(item, 'ElementName') ?? textOf(item, 'Caption') ?? 'without a name'}`,
      ),
    ...(findAll(system, 'Property').length > 0 ? ['its OVF properties, which the guest does not get'] : []),
  ];
  const dataDisks = others.filter(canImport).map(({ name, isGzipped, bytes }) => ({
    file: name === undefined ? undefined : { name, isGzipped },
    bytes,
  }));
  return { instance, disk: { name: root.name, isGzipped: root.isGzipped }, dataDisks, left };
}

function canImport({ bytes, refusal }: ReturnType<typeof describeDisk>): boolean {
  return refusal === undefined && bytes > 0;
}

function parseEnvelope(text: string): XmlElement | undefined {
  try {
    return parseXml(text).root ?? undefined;
  } catch (error) {
    const [why = ''] = describeError(error).split('\n');
    // The error is not attached as the cause, because it quotes the file.
    throw new Error(`its OVF descriptor is not valid XML: ${printableText(why)}`);
  }
}

/** Returns the items of the first hardware section for the default deployment option, without the bounds of ranges. */
function listItems(envelope: XmlElement | undefined, system: XmlElement): readonly XmlElement[] {
  const options = findAll(findAll(envelope, 'DeploymentOptionSection')[0], 'Configuration');
  const option = attributeOf(
    options.find((one) => /^(true|1)$/.test(attributeOf(one, 'default') ?? '')) ?? options[0],
    'id',
  );
  return childrenOf(findAll(system, 'VirtualHardwareSection')[0])
    .filter((item) => nameOf(item).endsWith('Item') && (attributeOf(item, 'bound') ?? 'normal') === 'normal')
    .filter(
      (item) =>
        attributeOf(item, 'configuration')
          ?.split(/\s+/)
          .includes(option ?? '') !== false,
    )
    .toSorted(
      (a, b) =>
        Number(attributeOf(a, 'configuration') === undefined) -
        Number(attributeOf(b, 'configuration') === undefined),
    );
}

function describeDisk(envelope: XmlElement | undefined, item: XmlElement) {
  const [, kind, id] = /(disk|file)\/(.+)$/.exec(textOf(item, 'HostResource') ?? '') ?? [];
  const disk = findAll(envelope, 'Disk').find((one) => kind === 'disk' && attributeOf(one, 'diskId') === id);
  const fileId = kind === 'file' ? id : attributeOf(disk, 'fileRef');
  const file = findAll(envelope, 'File').find(
    (one) => fileId !== undefined && attributeOf(one, 'id') === fileId,
  );
  const compression = attributeOf(file, 'compression') ?? 'identity';
  const refusals = [
    fileId !== undefined && file === undefined && 'is missing from the references of the descriptor',
    attributeOf(file, 'chunkSize') !== undefined &&
      'is split into chunks; join them, and import the disk alone',
    attributeOf(disk, 'parentRef') !== undefined && 'has only the changes to another disk',
    !['gzip', 'identity', ''].includes(compression) && 'is compressed with something other than gzip',
  ];
  // The capacity may be a reference to an OVF property instead of a number. The size in the disk's header is used then.
  const capacity = Number(attributeOf(disk, 'capacity')) || 0;
  return {
    name: attributeOf(file, 'href'),
    isGzipped: compression === 'gzip',
    bytes: capacity * readUnit(attributeOf(disk, 'capacityAllocationUnits') ?? 'byte'),
    refusal: refusals.find((refusal) => refusal !== false),
  };
}

function describeNic(item: XmlElement): LxdConfigMap {
  const digits = textOf(item, 'Address')?.replaceAll(/[:-]/g, '') ?? '';
  const hwaddr = /^[\da-f]{12}$/i.test(digits) ? digits.toLowerCase().replaceAll(/..(?!$)/g, '$&:') : '';
  return { type: 'nic', network: textOf(item, 'Connection') ?? 'none', hwaddr };
}

/** The standard does not cover these settings, so VMware and VirtualBox each have their own extension. */
function describeFirmware(system: XmlElement): LxdConfigMap {
  const settings = new Map(
    findAll(system, 'Config').map((one) => [attributeOf(one, 'key'), attributeOf(one, 'value')]),
  );
  const firmware = settings.get('firmware') ?? attributeOf(findAll(system, 'Firmware')[0], 'type') ?? '';
  const isSecure = ['bootOptions.efiSecureBootEnabled', 'uefi.secureBoot.enabled'].some(
    (key) => settings.get(key)?.toLowerCase() === 'true',
  );
  const [os] = findAll(system, 'OperatingSystemSection');
  const names = [attributeOf(os, 'osType'), textOf(os, 'OSType'), textOf(os, 'Description')];
  return {
    ...(/efi/i.test(firmware) ? { 'security.secureboot': `${isSecure}` } : { 'security.csm': 'true' }),
    ...(names.some((name) => /^(microsoft )?win/i.test(name ?? '')) && { 'image.os': 'Windows' }),
  };
}

function readMemoryBytes(item: XmlElement): number {
  return readQuantity(item, 'memory size') * readUnit(textOf(item, 'AllocationUnits') ?? 'MegaBytes');
}

function readQuantity(item: XmlElement, what: string): number {
  const text = textOf(item, 'VirtualQuantity') ?? '';
  if (/^[1-9]\d{0,15}$/.test(text)) return Number(text);
  throw new Error(`its ${what} is "${printableText(text.slice(0, 40))}"`);
}

/** DSP0004's "byte * 2^20", or the older "MegaBytes". */
function readUnit(unit: string): number {
  const [isPower, base = '1', exponent = '1'] =
    /^bytes?(?:\s*\*\s*(\d{1,4})(?:\^(\d\d?))?)?$/i.exec(unit) ?? [];
  const bytes = isPower
    ? Number(base) ** Number(exponent)
    : unitBytes[unit.toLowerCase().replace(/bytes?$/, '')];
  if (typeof bytes === 'number') return bytes;
  throw new Error(`it has the unknown unit "${printableText(unit.slice(0, 40))}"`);
}

function nameOf({ name }: XmlElement): string {
  return name.slice(name.indexOf(':') + 1);
}

function childrenOf(parent: XmlElement | undefined): readonly XmlElement[] {
  return parent?.children.filter((child) => child instanceof XmlElement) ?? [];
}

/** At any depth. OVF 0.9 has generic elements, whose type is an attribute. */
function findAll(parent: XmlElement | undefined, name: string): readonly XmlElement[] {
  return childrenOf(parent).flatMap((child) =>
    nameOf(child) === name || attributeOf(child, 'type')?.endsWith(`:${name}_Type`) === true
      ? [child]
      : findAll(child, name),
  );
}

function textOf(parent: XmlElement | undefined, name: string): string | undefined {
  return (
    childrenOf(parent)
      .find((child) => nameOf(child) === name)
      ?.text.trim() || undefined
  );
}

function attributeOf(element: XmlElement | undefined, name: string): string | undefined {
  return Object.entries(element?.attributes ?? {}).find(([key]) => key.replace(/^.*:/, '') === name)?.[1];
}
