import type { InstanceSpec } from '../driver.ts';

/** The format of releases that supported no devices other than NICs. */
interface EarlierSpec extends Omit<InstanceSpec, 'devices'> {
  readonly nics: readonly {
    readonly hostName: string;
    readonly name: string;
    readonly bridge: string;
    readonly hwaddr: string;
    readonly mtu?: number;
  }[];
}

/** Parses a stored definition, including one from an earlier release. Returns undefined if the value is not a definition. */
export function readSpec(value: unknown): InstanceSpec | undefined {
  const spec = value as Partial<EarlierSpec & InstanceSpec> | null | undefined;
  if (typeof spec?.uid !== 'string' || typeof spec.name !== 'string') return undefined;
  if (Array.isArray(spec.devices)) return value as InstanceSpec;
  return Array.isArray(spec.nics) ? convert(value as EarlierSpec) : undefined;
}

function convert({ nics, ...spec }: EarlierSpec): InstanceSpec {
  const devices = nics.map(({ hostName, ...nic }) => ({ type: 'nic', id: hostName, ...nic }) as const);
  return { ...spec, devices };
}
