import { HostError } from '../../exec/host-error.ts';
import type { RuntimeSpec } from '../driver.ts';
import { chooseAddressBits, findAddressWidthProblem, fitHotplugMib } from './cpu/address-bits.ts';
import { formatCpuArgument, nestingFlags, type Accelerator, type ExpandedCpu } from './cpu/cpu-model.ts';
import { expandHostCpu, readAddressBits } from './cpu/read-host-cpu.ts';
import { readIommuBits } from './cpu/read-iommu-bits.ts';
import { sizeOf } from './machine-shape.ts';
import type { Platform } from './machine-state.ts';
import type { MachineTools } from './machine-tools.ts';
import { findIncompatibility, readFeatures, type VmHardwareLayout } from './migration/layout.ts';

/** Returns the platform of a launch, and the value of `-cpu`. */
export async function choosePlatform(
  tools: MachineTools,
  spec: RuntimeSpec,
  resumed: VmHardwareLayout | undefined,
  signal: AbortSignal,
): Promise<{ readonly platform: Platform; readonly cpuOption: string }> {
  const { cpuModel: baseline, isNesting = false } = spec;
  const { accelerator, own } = await readOffer(tools, spec, resumed, signal);
  if (isNesting && !nestingFlags.some((flag) => own?.flags.includes(flag)))
    throw new HostError(
      'NotSupported',
      'security.nesting needs a member with KVM whose module has nested virtualization enabled',
    );
  const platform =
    resumed === undefined
      ? await choosePlatformForBoot(spec, accelerator, own)
      : {
          accelerator,
          cpu: resumed.cpu,
          hotplugMib: resumed.hotplugMib,
          addressBits: resumed.addressBits,
          hostAddressBits: resumed.hostAddressBits,
        };
  const { addressBits } = platform;
  return {
    platform,
    cpuOption: formatCpuArgument({ accelerator, baseline, isNesting, own, resumed, addressBits }),
  };
}

async function choosePlatformForBoot(
  spec: RuntimeSpec,
  accelerator: Accelerator,
  own: ExpandedCpu | undefined,
): Promise<Platform> {
  const hostBits = await readAddressBits(accelerator);
  const addressBits =
    accelerator === 'kvm' ? Math.min(hostBits, chooseAddressBits(spec, await readIommuBits())) : undefined;
  const hotplugMib = fitHotplugMib(sizeOf(spec.limits).memoryMib, addressBits ?? hostBits);
  return { accelerator, cpu: spec.cpuModel === undefined ? own : undefined, hotplugMib, addressBits };
}

/** Returns why this member cannot resume from memory with this layout, or undefined if it can. */
export async function findLocalIncompatibility(
  tools: MachineTools,
  layout: VmHardwareLayout,
  spec: RuntimeSpec,
  signal: AbortSignal,
): Promise<string | undefined> {
  const { accelerator, own } = await readOffer(tools, spec, layout, signal);
  const misfits = [
    findIncompatibility(layout, spec, await readFeatures(accelerator), own),
    findAddressWidthProblem(layout, await readAddressBits(accelerator)),
  ];
  return misfits.filter((one) => one !== undefined).join('; ') || undefined;
}

async function readOffer(
  tools: MachineTools,
  { isNesting = false }: RuntimeSpec,
  resumed: VmHardwareLayout | undefined,
  signal: AbortSignal,
) {
  // A VM that booted under emulation stays emulated. Any member can do that, even one that has gained KVM since.
  const accelerator = resumed?.features[0] === 'tcg' ? 'tcg' : await tools.findAccelerator();
  const own =
    accelerator === 'kvm'
      ? await expandHostCpu(tools.commands, { accelerator, isNesting }, signal)
      : undefined;
  return { accelerator, own };
}
