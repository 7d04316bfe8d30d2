import { sha256Hex } from '../../../base/sha256-hex.ts';
import { mebibyte } from '../../../base/sizes.ts';
import type { NicSpec } from '../../device/driver.ts';
import type { InstanceSpec } from '../driver.ts';
import { hotplugLimits } from '../backend/machine-changes.ts';
import { describeCpu } from './cpu/cpu-model.ts';
import { nicsOf, sizeOf, type Slots } from './machine-shape.ts';
import { describeRootDrive, type RootDrive } from './root-drive.ts';
import { bayCounts, bootIndexOf } from './devices/bays.ts';

export type Accelerator = 'kvm' | 'tcg';

export const qemuProgram = '/usr/bin/qemu-system-x86_64';
export const configDriveFile = 'config.iso';

/** `variables` is the machine's own copy of `template`, in its volume. */
export const firmware = {
  plain: {
    code: '/usr/share/OVMF/OVMF_CODE_4M.fd',
    template: '/usr/share/OVMF/OVMF_VARS_4M.fd',
    variables: 'uefi.vars',
  },
  secure: {
    code: '/usr/share/OVMF/OVMF_CODE_4M.secboot.fd',
    template: '/usr/share/OVMF/OVMF_VARS_4M.ms.fd',
    variables: 'uefi-secure.vars',
  },
} as const;

/** As muster-vm passes them on, given the options of `describeLaunch`. */
const descriptors = { serial: 100, tpm: 101, monitor: 102, agent: 103, qga: 104, firstTap: 105 } as const;
// With four ports before it the first NIC is enp5s0, which LXD's images configure.
const fixedPorts = 4;

export interface Launch {
  /** The options of muster-vm. */
  readonly options: readonly string[];
  readonly words: readonly string[];
}

/** What depends on the member, or on an earlier run. */
export interface LaunchSettings extends RootDrive {
  /** The value of `-cpu`. The default is that of a first boot. */
  readonly cpuOption?: string;
  readonly hotplugMib?: number | undefined;
  /** See `Layout`. With it, the machine waits for the memory of one that ran before. */
  readonly addedMib?: readonly number[] | undefined;
}

export function firmwareOf({ machine }: InstanceSpec): (typeof firmware)[keyof typeof firmware] {
  return machine?.hasSecureBoot === true ? firmware.secure : firmware.plain;
}

/** A machine that waits, paused, for its first instruction. Paths are those of its jail. No free text of a tenant gets in here. */
export function describeLaunch(
  spec: InstanceSpec,
  slots: Slots,
  accelerator: Accelerator,
  settings: LaunchSettings = {},
): Launch {
  const { cpuOption = describeCpu({ accelerator, baseline: spec.cpuModel }), addedMib } = settings;
  const nics = nicsOf(spec);
  const hasTpm = spec.devices.some(({ type }) => type === 'tpm');
  const options = [
    ...['--socket=monitor', '--socket=agent', '--socket=qga', ...nics.map(({ id }) => `--tap=${id}`)],
    ...(accelerator === 'kvm' ? ['--kvm'] : []),
    ...spec.devices.flatMap((device) => (device.type === 'pci' ? [`--pci=${device.address}`] : [])),
    ...(hasTpm ? ['--tpm'] : []),
  ];
  const words = [
    ...[qemuProgram, '-S', '-nodefaults', '-no-user-config', '-display', 'none', '-vnc', 'none'],
    ...['-name', spec.name, '-uuid', toUuid(spec.uid)],
    // Each pause and its end go into qemu.log.
    ...['-msg', 'timestamp=on', '-trace', 'vm_state_notify'],
    ...['-sandbox', 'on,obsolete=deny,elevateprivileges=deny,spawn=deny,resourcecontrol=deny'],
    ...describeBoard(spec, accelerator, cpuOption),
    ...describeMemory(spec, settings, accelerator),
    ...(addedMib === undefined ? [] : ['-incoming', 'defer']),
    ...Array.from({ length: fixedPorts + slots.length }, (_, port) => describePort(port)).flat(),
    ...describeOwnDevices(settings),
    ...[
      '-device',
      `virtio-blk-pci,bus=port0,drive=root,serial=root,bootindex=${bootIndexOf(spec, 'root')},num-queues=1`,
    ],
    ...emptyBays,
    ...nics.flatMap((nic, index) => [
      '-netdev',
      `tap,id=${nic.id},fd=${descriptors.firstTap + index}`,
      '-device',
      JSON.stringify(describeNic(nic, slots)),
    ]),
    ...(hasTpm ? tpm : []),
  ];
  return { options, words };
}

export function describeNic({ id, hwaddr, mtu }: NicSpec, slots: Slots): object {
  const bus = `port${fixedPorts + slots.indexOf(id)}`;
  return { driver: 'virtio-net-pci', id, netdev: id, mac: hwaddr, bus, romfile: '', host_mtu: mtu };
}

function describeBoard(spec: InstanceSpec, accelerator: Accelerator, cpuOption: string): readonly string[] {
  const { cpuCount } = sizeOf(spec.limits);
  const mostCpus = Math.max(cpuCount, hotplugLimits.cpuCount);
  const { code, variables } = firmwareOf(spec);
  const isSecure = code === firmware.secure.code;
  return [
    // Of the oldest QEMU that is served: an upgrade changes nothing that the guest sees.
    ...['-machine', `pc-q35-7.2,sata=off,vmport=off,smm=${isSecure ? 'on' : 'off'}`],
    ...['-accel', accelerator === 'kvm' ? 'kvm' : 'tcg,tb-size=256'],
    ...['-cpu', cpuOption],
    ...['-smp', `${cpuCount},maxcpus=${mostCpus},sockets=1,cores=${mostCpus},threads=1`],
    ...['-global', 'ICH9-LPC.disable_s3=1', '-global', 'ICH9-LPC.disable_s4=1', '-boot', 'strict=on'],
    ...['-drive', `if=pflash,format=raw,readonly=on,file=${code}`],
    ...['-drive', `if=pflash,format=raw,file=${variables}`],
    ...(isSecure ? ['-global', 'driver=cfi.pflash01,property=secure,value=on'] : []),
    ...['-smbios', 'type=2,manufacturer=Muster,product=Muster'],
  ];
}

/** In bytes. Under TCG, QEMU before 9.0 loses writes in a live move if the size is a multiple of 256 KiB: see ADR 100. */
export function sizeMainMemory(mib: number, accelerator: Accelerator): number {
  return mib * mebibyte + (accelerator === 'tcg' ? 8192 : 0);
}

/** Shared, because virtiofsd works in the guest's memory, and a directory can be added at any time. */
export function describeBackend(machine: InstanceSpec['machine'], id: string, size: number): object {
  const pages = machine?.hasHugePages === true ? { hugetlb: true } : {};
  return { 'qom-type': 'memory-backend-memfd', id, size, share: true, ...pages };
}

function describeMemory(
  spec: InstanceSpec,
  { addedMib = [], hotplugMib = hotplugLimits.memoryBytes / mebibyte }: LaunchSettings,
  accelerator: Accelerator,
): readonly string[] {
  const baseMib = addedMib.reduce((left, mib) => left - mib, sizeOf(spec.limits).memoryMib);
  const baseBytes =
    spec.machine?.hasHugePages === true ? baseMib * mebibyte : sizeMainMemory(baseMib, accelerator);
  const backend = (id: string, bytes: number): string =>
    JSON.stringify(describeBackend(spec.machine, id, bytes));
  return [
    ...['-object', backend('pc.ram', baseBytes), '-machine', 'memory-backend=pc.ram'],
    ...[
      '-m',
      hotplugMib === 0
        ? `${baseBytes}B`
        : `${baseBytes}B,slots=${hotplugLimits.memorySlots},maxmem=${baseBytes + hotplugMib * mebibyte}B`,
    ],
    ...addedMib.flatMap((mib, index) => [
      '-object',
      backend(`memory${index}`, mib * mebibyte),
      '-device',
      `pc-dimm,memdev=memory${index}`,
    ]),
  ];
}

function describePort(port: number): readonly string[] {
  const address = `${2 + Math.floor(port / 8)}.${port % 8}`;
  return [
    '-device',
    `pcie-root-port,id=port${port},chassis=${port + 1},addr=${address},multifunction=on,io-reserve=0`,
  ];
}

const describeOwnDevices = (rootDrive: RootDrive): readonly string[] => [
  ...['-chardev', `socket,id=serial,fd=${descriptors.serial}`, '-serial', 'chardev:serial'],
  ...[
    '-chardev',
    `socket,id=monitor,fd=${descriptors.monitor},server=on,wait=off`,
    '-mon',
    'chardev=monitor,mode=control',
  ],
  ...describeRootDrive(rootDrive),
  ...['-drive', `if=none,id=config,format=raw,readonly=on,file=/${configDriveFile}`],
  ...['-device', 'virtio-blk-pci,bus=port1,drive=config,serial=config,num-queues=1'],
  ...['-chardev', `socket,id=agent,fd=${descriptors.agent},server=on,wait=off`],
  ...[
    '-device',
    'virtio-serial-pci,bus=port2,max_ports=3',
    '-device',
    'virtserialport,chardev=agent,name=dev.muster.agent',
  ],
  ...['-chardev', `socket,id=qga,fd=${descriptors.qga},server=on,wait=off`],
  ...['-device', 'virtserialport,chardev=qga,name=org.qemu.guest_agent.0'],
  ...['-device', 'virtio-rng-pci,bus=port3'],
  ...['-device', 'VGA,addr=1,romfile=,xres=800,yres=600', '-device', 'virtio-tablet-pci,addr=4'],
];

const emptyBays = [
  'virtio-scsi-pci,id=scsi,addr=5,num_queues=1',
  ...Array.from(
    { length: bayCounts.cards },
    (_, port) =>
      `pcie-root-port,id=card${port},chassis=${100 + port},addr=6.${port},multifunction=on,io-reserve=0`,
  ),
].flatMap((device) => ['-device', device]);

const tpm = [
  '-chardev',
  `socket,id=tpm,fd=${descriptors.tpm}`,
  '-tpmdev',
  'emulator,id=tpm,chardev=tpm',
  '-device',
  'tpm-crb,tpmdev=tpm',
];

function toUuid(uid: string): string {
  if (/^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/.test(uid)) return uid;
  return sha256Hex(uid).replace(/^(.{8})(.{4})(.{4})(.{4})(.{12}).*/, '$1-$2-$3-$4-$5');
}
