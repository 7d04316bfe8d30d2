import { secureBootTemplate } from '../../../../api/instance/machines.ts';
import { hotplugLimits } from '../../backend/machine-changes.ts';
import type { RuntimeSpec } from '../../driver.ts';
import type { Accelerator } from '../cpu/cpu-model.ts';
import { uefiVariableFiles } from '../../../storage/content/unpack-disk.ts';
import { sizeOf } from '../machine-shape.ts';

/** `variables` is the VM's own copy of `template`, in its volume. */
export const firmware = {
  plain: {
    code: '/usr/share/OVMF/OVMF_CODE_4M.fd',
    template: '/usr/share/OVMF/OVMF_VARS_4M.fd',
    variables: uefiVariableFiles[0],
  },
  secure: {
    code: '/usr/share/OVMF/OVMF_CODE_4M.secboot.fd',
    template: secureBootTemplate,
    variables: uefiVariableFiles[1],
  },
} as const;

// QEMU's package depends on the package with these files.
const seabios = { code: '/usr/share/seabios/bios-256k.bin', vga: '/usr/share/seabios/vgabios-stdvga.bin' };

/**
 * The Hyper-V interfaces that Windows uses instead of emulated timers and interrupts. They are named one by one, because
 * `hv-passthrough` differs between hosts and blocks migration.
 */
const enlightenments = [
  ...['hv-relaxed', 'hv-vapic', 'hv-vpindex', 'hv-runtime', 'hv-time', 'hv-synic', 'hv-stimer'],
  ...['hv-stimer-direct', 'hv-tlbflush', 'hv-ipi'],
]
  .map((name) => `${name}=on`)
  .concat('hv-spinlocks=0x1fff');

interface Board {
  readonly accelerator: Accelerator;
  readonly cpuOption: string;
  readonly nowMs?: number | undefined;
}

/** Returns the UEFI firmware files. A VM with a BIOS does not use the UEFI variables. */
export function firmwareOf({ machine }: RuntimeSpec): (typeof firmware)[keyof typeof firmware] {
  return machine?.hasSecureBoot === true ? firmware.secure : firmware.plain;
}

/** The chipset, the CPUs, the clock and the firmware. */
export function buildBoardArgs(
  spec: RuntimeSpec,
  { accelerator, cpuOption, nowMs = 0 }: Board,
): readonly string[] {
  const { hasSecureBoot = false, isWindows = false } = spec.machine ?? {};
  const { cpuCount } = sizeOf(spec.limits);
  const maxCpus = Math.max(cpuCount, hotplugLimits.cpuCount);
  const onOff = (isOn: boolean): string => (isOn ? 'on' : 'off');
  return [
    // The machine type of the oldest supported QEMU, so that an upgrade changes nothing that the guest sees.
    ...['-machine', `pc-q35-7.2,sata=${onOff(isWindows)},vmport=off,smm=${onOff(hasSecureBoot)}`],
    ...['-accel', accelerator === 'kvm' ? 'kvm' : 'tcg,tb-size=256'],
    ...['-cpu', [cpuOption, ...(isWindows && accelerator === 'kvm' ? enlightenments : [])].join(',')],
    ...['-smp', `${cpuCount},maxcpus=${maxCpus},sockets=1,cores=${maxCpus},threads=1`],
    ...['-global', 'ICH9-LPC.disable_s3=1', '-global', 'ICH9-LPC.disable_s4=1', '-boot', 'strict=on'],
    ...(isWindows ? ['-rtc', `base=${formatLocalTime(nowMs)},driftfix=slew`] : []),
    ...(spec.machine?.hasBios === true ? ['-bios', seabios.code] : describeUefi(spec)),
    ...['-smbios', 'type=2,manufacturer=Muster,product=Muster'],
  ];
}

/** UEFI has its own driver for the VGA adapter, and a BIOS needs the ROM. */
export function buildVgaDeviceArg({ machine }: RuntimeSpec): string {
  return `VGA,addr=1,romfile=${machine?.hasBios === true ? seabios.vga : ''},xres=800,yres=600`;
}

/** `base=localtime` would be UTC, because QEMU's jail has no time zone. */
function formatLocalTime(nowMs: number): string {
  return new Date(nowMs - new Date(nowMs).getTimezoneOffset() * 60_000).toISOString().slice(0, 19);
}

function describeUefi(spec: RuntimeSpec): readonly string[] {
  const { code, variables } = firmwareOf(spec);
  return [
    ...['-drive', `if=pflash,format=raw,readonly=on,file=${code}`],
    ...['-drive', `if=pflash,id=vars,node-name=vars-disk,format=raw,file=${variables}`],
    ...(code === firmware.secure.code ? ['-global', 'driver=cfi.pflash01,property=secure,value=on'] : []),
  ];
}
