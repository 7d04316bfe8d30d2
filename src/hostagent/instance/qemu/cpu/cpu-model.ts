import { asObject, parseJson } from '../../../../base/json-object.ts';
import { buildAddressLimitArgs } from './address-bits.ts';

export type Accelerator = 'kvm' | 'tcg';

/** The host's CPU as QEMU gives it to a guest. Unlike /proc/cpuinfo, it has no flags that only the kernel defines. */
export interface ExpandedCpu {
  readonly vendor: string;
  /** The enabled features. */
  readonly flags: readonly string[];
  readonly numbers: Readonly<Record<string, number>>;
}

export interface CpuChoice {
  readonly accelerator: Accelerator;
  /** A named model, with its flags as `,NAME=on`. */
  readonly baseline?: string | undefined;
  readonly isNesting?: boolean | undefined;
  /** This host's CPU, with nesting as requested. */
  readonly own?: ExpandedCpu | undefined;
  readonly addressBits?: number | undefined;
  /** Set if the VM resumes from its memory. `cpu` is the CPU that it booted with, if that was recorded. */
  readonly resumed?: { readonly cpu?: ExpandedCpu | undefined } | undefined;
}

/** Intel's and AMD's virtualization extensions. QEMU turns the features that depend on them off too. */
export const nestingFlags = ['vmx', 'svm'] as const;
const numberNames = ['family', 'model', 'stepping', 'min-level', 'min-xlevel'];
const maxFlags = 1_000;

/** Returns the value of `-cpu`. */
export function formatCpuArgument(choice: CpuChoice): string {
  const limit = choice.accelerator === 'kvm' ? buildAddressLimitArgs(choice.addressBits) : [];
  return [describeModel(choice), ...limit].join(',');
}

function describeModel({ accelerator, baseline, isNesting = false, own, resumed }: CpuChoice): string {
  // Without `enforce`, QEMU silently drops the features that the host lacks, even if the guest is using them.
  if (accelerator === 'tcg') return baseline === undefined ? 'Westmere' : `${baseline},enforce`;
  const nesting = nestingFlags.map(
    (flag) => `${flag}=${isNesting && own?.flags.includes(flag) ? 'on' : 'off'}`,
  );
  if (baseline !== undefined) return [baseline, ...nesting, 'enforce'].join(',');
  // No CPU is recorded if an earlier release booted the VM, which gave it all of the host's features.
  if (resumed !== undefined && resumed.cpu === undefined) return 'host';
  return ['host', ...nesting, ...(resumed?.cpu && own ? reduceTo(resumed.cpu, own) : [])].join(',');
}

/** Hides the features that the VM did not boot with. If the guest used them, it could not move back. */
function reduceTo(booted: ExpandedCpu, own: ExpandedCpu): readonly string[] {
  return [
    ...own.flags.filter((flag) => !booted.flags.includes(flag)).map((flag) => `${flag}=off`),
    ...Object.entries(booted.numbers).map(([name, value]) => `${name}=${value}`),
  ];
}

/** Returns the features of the `booted` CPU that `own` lacks, or the vendor if that differs. */
export function listMissingCpuFeatures(booted: ExpandedCpu, own: ExpandedCpu): readonly string[] {
  return booted.vendor === own.vendor
    ? booted.flags.filter((flag) => !own.flags.includes(flag))
    : [booted.vendor];
}

/** Parses QMP's response to a static `query-cpu-model-expansion`. */
export function parseExpansion(output: string): ExpandedCpu | undefined {
  const properties = output
    .split('\n')
    .map((line) => asObject(asObject(asObject(asObject(parseJson(line))['return'])['model'])['props']))
    .find((one) => 'vendor' in one);
  return (
    properties &&
    parseExpandedCpu({
      vendor: properties['vendor'],
      flags: Object.keys(properties)
        .filter((name) => properties[name] === true)
        .toSorted(),
      numbers: properties,
    })
  );
}

/** The value may come from a volume that a guest's QEMU writes to. Only its numbers reach a command line. */
export function parseExpandedCpu(value: unknown): ExpandedCpu | undefined {
  const { vendor, flags, numbers } = asObject(value);
  const isName = (name: unknown): name is string => typeof name === 'string' && /^[\w. -]{1,64}$/.test(name);
  if (!isName(vendor) || !Array.isArray(flags) || flags.length > maxFlags || !flags.every(isName))
    return undefined;
  const known = numberNames.map((name) => [name, asObject(numbers)[name]] as const);
  const isWhole = known.every(([, number]) => Number.isSafeInteger(number) && Number(number) >= 0);
  return isWhole
    ? { vendor, flags, numbers: Object.fromEntries(known.map(([name, number]) => [name, Number(number)])) }
    : undefined;
}
