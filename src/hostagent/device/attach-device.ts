import type {
  Attachment,
  DeviceDriver,
  DeviceProblem,
  ResolvedDevice,
  ResolvedDisk,
  ResolvedDeviceNode,
  ResolvedProxy,
  ResolvedTpm,
} from './driver.ts';
import type { NicDriver } from './nic-driver.ts';

/** One driver for each device type that needs host resources. */
export interface DeviceDrivers {
  readonly disk: DeviceDriver<ResolvedDisk>;
  readonly nic: NicDriver;
  readonly node: DeviceDriver<ResolvedDeviceNode>;
  readonly proxy: DeviceDriver<ResolvedProxy>;
  readonly tpm: DeviceDriver<ResolvedTpm>;
}

export function attachDevice(
  drivers: DeviceDrivers,
  device: ResolvedDevice,
  signal: AbortSignal,
): Promise<readonly Attachment[] | DeviceProblem> {
  switch (device.type) {
    case 'disk':
      return drivers.disk.attach(device, signal);
    case 'machine':
      return Promise.resolve([]);
    case 'nic':
      return drivers.nic.attach(device, signal);
    case 'node':
      return drivers.node.attach(device, signal);
    case 'tpm':
      return drivers.tpm.attach(device, signal);
    case 'proxy':
      return drivers.proxy.attach(device, signal);
  }
}

export function isProblem(answer: readonly Attachment[] | DeviceProblem): answer is DeviceProblem {
  return 'reason' in answer;
}
