import { normalizePath } from '../../../api/instance/device-paths.ts';
import type { Attachment, Attachments, DeviceNodeAttachment } from '../../device/driver.ts';

const miscMajor = 10;

/**
 * The default devices are created as new nodes instead of bind mounts, because the host's nodes may be missing or accessible only
 * to root. Opening a node loads its kernel module.
 */
const nodes = [
  { target: '/dev/fuse', minor: 229 },
  { target: '/dev/net/tun', minor: 200 },
].map((node): DeviceNodeAttachment => ({
  kind: 'node',
  isBlock: false,
  major: miscMajor,
  ...node,
  mode: '0666',
  uid: 0,
  gid: 0,
}));

/** The devices that LXD gives to every container, except those that the instance defines itself. */
export function listDefaultDevices({ defaults: _former, ...own }: Attachments): Attachments {
  const covered = findDefaultDevicesAtPaths(Object.values(own).flat());
  return { defaults: nodes.filter((node) => !covered.includes(node)) };
}

/** Returns the default devices at the paths of these attachments. */
export function findDefaultDevicesAtPaths(
  attachments: readonly Attachment[],
): readonly DeviceNodeAttachment[] {
  return nodes.filter(({ target }) =>
    attachments.some((one) => 'target' in one && normalizePath(one.target) === target),
  );
}
