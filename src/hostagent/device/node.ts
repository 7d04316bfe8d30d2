import type { Stats } from 'node:fs';
import { realpath } from 'node:fs/promises';
import type { InstanceDevice } from '../../api/generated/instance.ts';
import { O_PATH, openWithoutLinks } from '../../base/open-without-links.ts';
import { ignoreCodes } from '../../base/system-code-of.ts';
import type { ResolvePath } from '../shared/host-paths.ts';
import type { DeviceDriver, ResolvedDeviceNode } from './driver.ts';

export function resolveNode(
  id: string,
  type: InstanceDevice['type'],
  { source, path, mode, uid, gid, dataset }: NonNullable<InstanceDevice['unixDevice']>,
): ResolvedDeviceNode {
  const kind = type === 'unix-block' ? 'block' : 'char';
  const owner = { mode: mode ?? '0660', uid: uid ?? 0, gid: gid ?? 0 };
  return {
    type: 'node',
    spec: {
      type: 'node',
      id,
      kind,
      source,
      path: path ?? source,
      ...owner,
      ...(dataset === undefined ? {} : { dataset }),
    },
  };
}

/** The instance gets its own node with the current device numbers of the host's node, which may change after a replug. */
export function createNodeDriver(
  resolve: ResolvePath = (path) => realpath(path),
): DeviceDriver<ResolvedDeviceNode> {
  return {
    async attach({ spec: { kind, source, path: target, mode, uid, gid, dataset } }, signal) {
      const found = await resolve(source, signal).then(statWithoutLinks).catch(ignoreCodes('ENOENT'));
      const isBlock = kind === 'block';
      if (found === undefined || !(isBlock ? found.isBlockDevice() : found.isCharacterDevice())) {
        const message = `this member has no ${kind} device ${source}`;
        return { reason: 'DeviceNotHere', message };
      }
      return [
        ...(dataset === undefined ? [] : [{ kind: 'dataset', dataset } as const]),
        { kind: 'node', isBlock, target, mode, uid, gid, ...parseDeviceNumber(found.rdev) },
      ];
    },
  };
}

async function statWithoutLinks(path: string): Promise<Stats> {
  await using node = await openWithoutLinks(path, O_PATH);
  return await node.stat();
}

/** Decodes the C library's `dev_t`, which keeps the low bits of major and minor where they were in the old 16-bit format. */
export function parseDeviceNumber(rdev: number): { readonly major: number; readonly minor: number } {
  const number = BigInt(rdev);
  const major = ((number >> 32n) & 0xfffff000n) | ((number >> 8n) & 0xfffn);
  const minor = ((number >> 12n) & 0xffffff00n) | (number & 0xffn);
  return { major: Number(major), minor: Number(minor) };
}
