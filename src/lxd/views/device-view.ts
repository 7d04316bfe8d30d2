import { isDeepStrictEqual } from 'node:util';
import type { InstanceDevice } from '../../api/generated/instance.ts';
import type { Profile } from '../../api/generated/profile.ts';
import { isJsonObject } from '../../base/json-object.ts';
import type { Dialect } from '../dialect.ts';
import { translateAndCheckDevice } from '../forms/instance-forms.ts';
import type { TranslationContext } from '../forms/lxd-form.ts';
import { withKeyErrorPath, KeyError } from '../key-error.ts';
import type { LxdDevices, LxdConfigMap } from '../lxd-objects.ts';
import { formatDevice, keepMusterFields } from '../translate-device.ts';
import { isLxdGeneratedDrive } from '../translate-devices.ts';
import { fromPortableDevice, toPortableDevice } from './portable-settings.ts';
import { shortHashOfField, readVerbatimValues, withVerbatimValues } from './spellings.ts';

type Layer = Pick<Profile, 'metadata'> & { readonly spec: Pick<Profile['spec'], 'devices'> };

export interface DeviceViewOptions {
  /** LXD names a volume together with its pool. */
  readonly findPool: (volume: string) => string | undefined;
  readonly dialect: Dialect | undefined;
}

/** Returns the devices as LXD shows them: each as it was written, while it has not changed since. */
export function toLxdDevices(object: Layer, options: DeviceViewOptions): LxdDevices {
  const devices = new Map(Object.entries(object.spec.devices ?? {}));
  const shown = new Map([...devices].map(([name, device]) => [name, showDevice(device, options)]));
  for (const [name, [guard, written]] of readVerbatimValues(object, 'devices'))
    if (guard === shortHashOfField(devices.get(name)) && isValues(written)) shown.set(name, written);
  return Object.fromEntries(shown);
}

/** Like LXD's PUT, but a device that equals the shown one stays as it is. Throws a `KeyError`. */
export function writeDevices<T extends Layer>(
  object: T,
  given: LxdDevices,
  options: DeviceViewOptions,
  site: TranslationContext,
  resolve: (values: LxdConfigMap) => LxdConfigMap = (values) => values,
): T {
  const shown = toLxdDevices(object, options);
  const stored = new Map(Object.entries(object.spec.devices ?? {}));
  if (isDeepStrictEqual(shown, given)) return object;
  const devices = new Map<string, InstanceDevice>();
  const spellings = new Map<string, readonly [string, LxdConfigMap]>();
  for (const [name, values] of Object.entries(given)) {
    const before = stored.get(name);
    const whole = fromPortableDevice(values);
    const device = isDeepStrictEqual(values, shown[name])
      ? before
      : withKeyErrorPath(['devices', name], () =>
          translate(name, resolve(keepForms(whole, before, options)), site, before),
        );
    if (device !== undefined) devices.set(name, device);
    // A carried key is Muster's own text, and may be outdated by this write.
    const isAsWritten = isDeepStrictEqual(whole, values);
    if (device === undefined || (isAsWritten && !isDeepStrictEqual(showDevice(device, options), values)))
      spellings.set(name, [shortHashOfField(device), values]);
  }
  const spec = { ...object.spec, devices: devices.size === 0 ? undefined : Object.fromEntries(devices) };
  return withVerbatimValues({ ...object, spec }, 'devices', spellings);
}

function showDevice(device: InstanceDevice, { findPool, dialect }: DeviceViewOptions): LxdConfigMap {
  // LXD has no defaults for the paths of a container's TPM.
  const defaults = device.type === 'tpm' && { path: '/dev/tpm0', pathrm: '/dev/tpmrm0' };
  return toPortableDevice({ ...defaults, ...formatDevice(device, findPool) }, dialect);
}

/** A value that the client has not changed keeps its form in the spec, such as `1Gi`. */
function keepForms(
  values: LxdConfigMap,
  before: InstanceDevice | undefined,
  options: DeviceViewOptions,
): LxdConfigMap {
  if (before === undefined) return values;
  const shown = fromPortableDevice(showDevice(before, options));
  const stored = Object.entries(formatDevice(before, options.findPool));
  return { ...values, ...Object.fromEntries(stored.filter(([key]) => values[key] === shown[key])) };
}

/** Returns undefined for the drives that every VM gets without a device. */
function translate(
  name: string,
  values: LxdConfigMap,
  site: TranslationContext,
  before?: InstanceDevice,
): InstanceDevice | undefined {
  if (values['type'] === undefined) throw new KeyError([], `Missing device type for device "${name}"`);
  return isLxdGeneratedDrive(values)
    ? undefined
    : keepMusterFields(before, translateAndCheckDevice(name, values, site, before));
}

function isValues(value: unknown): value is LxdConfigMap {
  return isJsonObject(value) && Object.values(value).every((one) => typeof one === 'string');
}
