import { sha256Hex } from '../../../base/sha256-hex.ts';
import type { RuntimeSpec } from '../driver.ts';
import { chooseAddressBits } from './cpu/address-bits.ts';
import { formatCpuArgument, type Accelerator } from './cpu/cpu-model.ts';
import { buildBoardArgs } from './hardware/board.ts';
import { buildFixedDeviceArgs, buildPciePortArgs } from './hardware/fixed-devices.ts';
import { buildMemoryArgs, type MemorySettings } from './hardware/memory.ts';
import {
  countFileDescriptors,
  buildNicDevice,
  buildTapNetdev,
  fixedPciePorts,
  listTapOptions,
  type TapSettings,
} from './hardware/nics.ts';
import { countQueues, isVersion1 } from './hardware/version.ts';
import { nicsOf, type NicPciSlots } from './machine-shape.ts';
import { buildRootDriveConfig, type RootDrive } from './root-drive.ts';

export const qemuProgram = '/usr/bin/qemu-system-x86_64';

/** The file descriptors that muster-vm passes to QEMU, given the options of `buildQemuLaunch`. */
const descriptors = { serial: 100, tpm: 101, monitor: 102, agent: 103, qga: 104, firstTap: 105 } as const;

export interface QemuLaunch {
  /** The options of muster-vm. */
  readonly options: readonly string[];
  readonly words: readonly string[];
}

/** The settings that depend on the member, or on an earlier run. */
export interface LaunchSettings extends MemorySettings, RootDrive {
  /** The value of `-cpu`. The default is that of a first boot. */
  readonly cpuOption?: string;
  readonly hasVhost?: boolean;
  readonly nowMs?: number;
}

/**
 * Returns the command line of a VM that starts paused. Paths are relative to its jail. It contains no free text
 * from a tenant.
 */
export function buildQemuLaunch(
  spec: RuntimeSpec,
  slots: NicPciSlots,
  accelerator: Accelerator,
  settings: LaunchSettings = {},
): QemuLaunch {
  const { addedMib, nowMs } = settings;
  const cpuOption =
    settings.cpuOption ??
    formatCpuArgument({ accelerator, baseline: spec.cpuModel, addressBits: chooseAddressBits(spec) });
  const taps = { queues: countQueues(spec), hasVhost: settings.hasVhost === true };
  const hasTpm = spec.devices.some(({ type }) => type === 'tpm');
  const options = [
    ...['--socket=monitor', '--socket=agent', '--socket=qga', ...nicsOf(spec).map(({ id }) => `--tap=${id}`)],
    ...listTapOptions(taps),
    ...(accelerator === 'kvm' ? ['--kvm'] : []),
    ...spec.devices.flatMap((device) => (device.type === 'pci' ? [`--pci=${device.address}`] : [])),
    ...(hasTpm ? ['--tpm'] : []),
  ];
  const words = [
    ...[qemuProgram, '-S', '-nodefaults', '-no-user-config', '-display', 'none', '-vnc', 'none'],
    ...['-name', spec.name, '-uuid', toUuid(spec.uid)],
    // Logs each pause and resume to qemu.log.
    ...['-msg', 'timestamp=on', '-trace', 'vm_state_notify'],
    ...['-sandbox', 'on,obsolete=deny,elevateprivileges=deny,spawn=deny,resourcecontrol=deny'],
    ...buildBoardArgs(spec, { accelerator, cpuOption, nowMs }),
    ...buildMemoryArgs(spec, settings, accelerator),
    ...(addedMib === undefined ? [] : ['-incoming', 'defer']),
    ...buildPciePortArgs(fixedPciePorts + slots.length),
    ...channels,
    ...buildRootDriveConfig(settings),
    ...buildFixedDeviceArgs(spec),
    ...(isVersion1(spec) ? [] : ['-device', `vmgenid,guid=${toUuid(`${spec.uid} ${spec.diskId ?? ''}`)}`]),
    ...describeNics(spec, slots, taps),
    ...(hasTpm ? tpm : []),
  ];
  return { options, words };
}

function describeNics(spec: RuntimeSpec, slots: NicPciSlots, taps: TapSettings): readonly string[] {
  const length = countFileDescriptors(taps);
  return nicsOf(spec).flatMap((nic, index) => {
    const numbers = Array.from({ length }, (_, at) => descriptors.firstTap + index * length + at);
    const properties = Object.entries(buildTapNetdev(nic.id, taps, numbers)).map(
      ([name, value]) => `${name}=${value === true ? 'on' : String(value)}`,
    );
    return [
      '-netdev',
      ['tap', ...properties].join(','),
      '-device',
      JSON.stringify(buildNicDevice(spec, nic, slots)),
    ];
  });
}

const channels = [
  ...['-chardev', `socket,id=serial,fd=${descriptors.serial}`, '-serial', 'chardev:serial'],
  ...(['monitor', 'agent', 'qga'] as const).flatMap((id) => [
    '-chardev',
    `socket,id=${id},fd=${descriptors[id]},server=on,wait=off`,
  ]),
  ...['-mon', 'chardev=monitor,mode=control'],
];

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
