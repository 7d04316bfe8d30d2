import type { HostAccess } from '../../../api/instance/host-access.ts';
import { findNodes } from '../../device/find-nodes.ts';
import type { InstanceParts, Resolution } from './resolve-instance.ts';

/** Adds the device nodes of the GPUs and USB devices that this host currently has to the resolution. */
export async function withHostNodes(resolution: Resolution, access: HostAccess): Promise<Resolution> {
  const known = resolution.kind === 'resolved' ? resolution.parts : resolution.meanwhile?.parts;
  if (known?.followed === undefined) return resolution;
  const { nodes, trouble } = await findNodes(known.followed, access);
  const parts: InstanceParts = { ...known, devices: [...known.devices, ...nodes] };
  if (resolution.kind === 'blocked')
    return { ...resolution, meanwhile: { missingDevices: [], ...resolution.meanwhile, parts } };
  if (trouble === undefined) return { kind: 'resolved', parts };
  return { kind: 'blocked', ...trouble, meanwhile: { parts, missingDevices: [] } };
}
