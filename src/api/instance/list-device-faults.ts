import type { InstanceDevice } from '../generated/instance.ts';
import { isWithin, normalizePath } from './device-paths.ts';
import { parseNatEndpoints } from './proxy-address.ts';
import { findStandardDeviceNode } from './standard-nodes.ts';

export interface DeviceFault {
  /** The invalid field's path, relative to `devices`. */
  readonly field: string;
  readonly problem: string;
}

type Devices = Readonly<Record<string, InstanceDevice>>;

/** The entries of /dev that are not device nodes: file systems and sockets. */
const ordinaryInDev = ['/dev/shm', '/dev/hugepages', '/dev/mqueue', '/dev/log', '/dev/lxd', '/dev/incus'];
/** Directories that hold only symbolic links. */
const linkDirectories = /^\/dev\/(disk|serial)(\/by-[^/]+)?$/;

const requiredSettings: Partial<Record<InstanceDevice['type'], keyof InstanceDevice>> = {
  disk: 'disk',
  nic: 'nic',
  pci: 'pci',
  proxy: 'proxy',
  'unix-block': 'unixDevice',
  'unix-char': 'unixDevice',
};

/** Returns what can never work in these devices, on any host. A profile is validated as for a container. */
export function listDeviceFaults(devices: Devices, isMachine: boolean): readonly DeviceFault[] {
  return Object.entries(devices).flatMap(([name, device]) => {
    if (/^$|^\.|\/\.\.(\/|$)|\p{C}/u.test(name))
      return [
        {
          field: name,
          problem:
            'the name of a device cannot be empty, begin with a dot, or contain "/.." or a control character',
        },
      ];
    if (device.type === 'none') return [];
    return [
      ...listMissingSettings(device),
      ...listSourceFaults(device, isMachine),
      ...listPathFaults(device),
      ...listNatFaults(device),
      ...listSamePaths(name, devices),
    ].map(({ field, problem }) => ({ field: `${name}.${field}`, problem }));
  });
}

function listMissingSettings(device: InstanceDevice): readonly DeviceFault[] {
  const field = requiredSettings[device.type];
  if (field === undefined || device[field] !== undefined) return [];
  return [{ field, problem: `a device of type ${device.type} needs its settings in ${field}` }];
}

/** Disks are mounted with `nodev`, because a granted path must not give access to devices. */
function listSourceFaults({ disk }: InstanceDevice, isMachine: boolean): readonly DeviceFault[] {
  const source = normalizePath(disk?.source ?? '');
  const isOrdinary = ordinaryInDev.some((path) => isWithin(source, path)) || linkDirectories.test(source);
  if (!isWithin(source, '/dev') || isOrdinary) return [];
  if (!isMachine && findStandardDeviceNode(source) !== undefined) return [];
  const remedy = isMachine
    ? 'use the type unix-block for a block device (unix-char is only for containers)'
    : 'use the type unix-char or unix-block for each node, or gpu or usb';
  const problem = `${source} is a device node or a directory of them, which cannot be opened through a disk; ${remedy}`;
  return [{ field: 'disk.source', problem }];
}

function listPathFaults({ disk, tpm, unixDevice }: InstanceDevice): readonly DeviceFault[] {
  const paths = {
    // "/" names the root disk.
    'disk.path': disk?.path === '/' ? undefined : disk?.path,
    'unixDevice.path': unixDevice?.path,
    'tpm.path': tpm?.path,
    'tpm.resourceManagerPath': tpm?.resourceManagerPath,
  };
  return Object.entries(paths).flatMap(([field, path]) => {
    if (path === undefined) return [];
    if (/[\n\r\0]/.test(path)) return [{ field, problem: 'a path cannot contain a line break or a NUL' }];
    if (normalizePath(path) !== '/') return [];
    return [{ field, problem: 'only the root disk can be mounted at the root; choose a path below it' }];
  });
}

function listNatFaults({ proxy }: InstanceDevice): readonly DeviceFault[] {
  if (proxy?.nat !== true) return [];
  const ends = parseNatEndpoints(proxy);
  return 'problem' in ends ? [{ field: 'proxy.nat', ...ends }] : [];
}

function listSamePaths(name: string, devices: Devices): readonly DeviceFault[] {
  const pathOf = ({ type, disk }: InstanceDevice): string =>
    type === 'disk' ? normalizePath(disk?.path ?? '/') : '/';
  const own = devices[name];
  const path = own === undefined ? '/' : pathOf(own);
  if (path === '/') return [];
  return Object.entries(devices)
    .filter(([other, device]) => other < name && pathOf(device) === path)
    .map(([other]) => ({
      field: 'disk.path',
      problem: `disk "${other}" is also mounted at ${path}, and one would hide the other; remove one, or choose another path`,
    }));
}
