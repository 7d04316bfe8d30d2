import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { InstanceDevice, InstanceDeviceUsb } from '../../api/generated/instance.ts';
import { grantsGpu, grantsUsb, type HostAccess } from '../../api/instance/host-access.ts';
import { matchesHardware } from '../../api/instance/matches-hardware.ts';
import type { DeviceProblem, ResolvedDeviceNode } from './driver.ts';
import { listGpus, listUsbDevices, type Hardware } from './hardware.ts';
import { resolveNode } from './node.ts';

type Grants = Pick<HostAccess, 'gpus' | 'usb'>;

export interface FoundDeviceNodes {
  readonly nodes: readonly ResolvedDeviceNode[];
  /** Reports the first required device that is missing. */
  readonly trouble?: DeviceProblem | undefined;
}

/** Whether a device resolves to whatever matching hardware the host currently has, rather than to one fixed node. */
export function isMatchedToHostHardware({ type, unixDevice }: InstanceDevice): boolean {
  return type === 'gpu' || type === 'usb' || unixDevice?.required === false;
}

/**
 * Returns the nodes that such devices currently match. The plan treats each node as a separate device, so that
 * it can plug in new hardware and unplug removed hardware without disturbing the rest.
 */
export async function findDeviceNodes(
  devices: ReadonlyMap<string, InstanceDevice>,
  grants: Grants,
  root = '/',
): Promise<FoundDeviceNodes> {
  const byPath = new Map<string, ResolvedDeviceNode>();
  let trouble: DeviceProblem | undefined;
  for (const [name, device] of devices) {
    const nodes = (await listWanted(device, grants, root)).filter(({ spec }) =>
      existsSync(join(root, spec.source)),
    );
    for (const node of nodes) byPath.set(node.spec.path, node);
    if (nodes.length === 0 && (device.type === 'gpu' || device.usb?.required === true)) {
      const message = `this member has no ${device.type} device that matches "${name}" and that the cluster allows`;
      trouble ??= { reason: 'DeviceNotHere', message };
    }
  }
  return { nodes: [...byPath.values()], trouble };
}

async function listWanted(
  { type, gpu = {}, usb = {}, unixDevice }: InstanceDevice,
  grants: Grants,
  root: string,
): Promise<readonly ResolvedDeviceNode[]> {
  if (type === 'gpu') {
    const cards = (await listGpus(root)).filter(
      (card) => grantsGpu(grants, card.pci) && matchesHardware(gpu, card),
    );
    return toNodes(cards, { mode: gpu.mode, uid: gpu.uid, gid: gpu.gid });
  }
  if (type === 'usb') {
    const found = (await listUsbDevices(root)).filter(
      (one) => grantsUsb(grants, one) && matchesHardware(usb, one),
    );
    return toNodes(found, { mode: usb.mode, uid: usb.uid, gid: usb.gid });
  }
  return unixDevice === undefined
    ? []
    : [resolveNode(unixDevice.path ?? unixDevice.source, type, unixDevice)];
}

function toNodes(
  found: readonly Hardware[],
  owner: Pick<InstanceDeviceUsb, 'gid' | 'mode' | 'uid'>,
): readonly ResolvedDeviceNode[] {
  return found
    .flatMap(({ nodes }) => nodes)
    .map((source) => resolveNode(source, 'unix-char', { source, ...owner }));
}
