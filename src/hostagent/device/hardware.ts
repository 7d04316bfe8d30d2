import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { listDirectory } from '../exec/list-directory.ts';

/** A GPU or USB device of this host. */
export interface Hardware {
  readonly vendorId: string;
  readonly productId: string;
  /** Empty for an integrated GPU that is not on a PCI bus. */
  readonly pci?: string;
  readonly serial?: string;
  /** Its character devices. */
  readonly nodes: readonly string[];
}

const hubClass = '9/';

/** Omits hubs, because access to a hub allows powering off the devices behind it. `root` contains `sys`, `proc` and `dev`. */
export async function listUsbDevices(root: string): Promise<readonly Hardware[]> {
  const bus = join(root, 'sys/bus/usb/devices');
  const found: Hardware[] = [];
  for (const name of await listDirectory(bus)) {
    const { DEVNAME: node, PRODUCT: ids = '', TYPE: type = '' } = await readProperties(join(bus, name));
    if (node === undefined || type.startsWith(hubClass)) continue;
    const [vendorId = '', productId = ''] = ids.split('/').map((id) => id.padStart(4, '0'));
    found.push({
      vendorId,
      productId,
      serial: await readValue(join(bus, name, 'serial')),
      nodes: [`/dev/${node}`],
    });
  }
  return found;
}

export async function listGpus(root: string): Promise<readonly Hardware[]> {
  const drm = join(root, 'sys/class/drm');
  const found: Hardware[] = [];
  for (const name of (await listDirectory(drm)).filter((entry) => /^(card|renderD)\d+$/.test(entry))) {
    const {
      PCI_ID: ids = '',
      PCI_SLOT_NAME: pci = '',
      DRIVER: driver,
    } = await readProperties(join(drm, name, 'device'));
    const [vendorId = '', productId = ''] = ids.toLowerCase().split(':');
    found.push({
      vendorId,
      productId,
      pci,
      nodes: [`/dev/dri/${name}`, ...(await listComputeNodes(root, driver, pci))],
    });
  }
  return found;
}

/** Returns the nodes that CUDA and ROCm need in addition to the DRM nodes. */
async function listComputeNodes(
  root: string,
  driver: string | undefined,
  pci: string,
): Promise<readonly string[]> {
  if (driver === 'amdgpu') return ['/dev/kfd'];
  if (driver !== 'nvidia') return [];
  const information = await readValue(join(root, 'proc/driver/nvidia/gpus', pci, 'information'));
  const minor = /^Device Minor:\s*(\d+)$/m.exec(information)?.[1];
  if (minor === undefined) return [];
  return [minor, 'ctl', '-modeset', '-uvm', '-uvm-tools'].map((suffix) => `/dev/nvidia${suffix}`);
}

async function readProperties(device: string): Promise<Readonly<Record<string, string>>> {
  const lines = (await readValue(join(device, 'uevent'))).matchAll(/^(\w+)=(.*)$/gm);
  return Object.fromEntries([...lines].map(([, key = '', value = '']) => [key, value]));
}

/** Returns an empty string if the device is being unplugged. */
async function readValue(path: string): Promise<string> {
  return (await readFile(path, 'utf8').catch(() => '')).trim();
}
