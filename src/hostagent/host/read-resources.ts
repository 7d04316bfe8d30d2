import { realpath } from 'node:fs/promises';
import { join } from 'node:path';
import type { HostDisk, HostInterface, HostResources } from '../../api/cluster/host-resources.ts';
import { compareText } from '../../base/compare-text.ts';
import { describeError } from '../../base/describe-error.ts';
import { listDirectory } from '../exec/list-directory.ts';
import type { Host } from './host.ts';
import { createVersionReader, hostPrograms } from '../system/program-versions.ts';
import { listLinks } from '../system/list-links.ts';
import { createRecordStore } from '../shared/record-store.ts';
import type { PoolRecord } from '../storage/pool-agent.ts';
import { createPoolFiles } from '../storage/pool-files.ts';
import { findDiskSignature } from '../storage/backing-store.ts';
import {
  isBusy,
  listDevices,
  readOsdLabel,
  type BlockDevice,
  isOpenExclusively,
} from '../storage/block-devices.ts';

type Looker = Pick<Host, 'ceph' | 'commands' | 'places'>;

const ofCeph = 'it is a Ceph disk';
/** In order of preference. */
const nameDirectories = ['/dev/disk/by-id', '/dev/disk/by-path'];

/** Reads the start of every unused disk, so it runs on request rather than periodically. */
export async function readResources(host: Looker, signal: AbortSignal): Promise<HostResources> {
  const readVersion = createVersionReader(host.commands);
  const [disks, interfaces, versions] = await Promise.all([
    listDisks(host, signal),
    listInterfaces(host, signal),
    Promise.all(hostPrograms.map(async (name) => [name, await readVersion(name, signal)] as const)),
  ]);
  return { disks, interfaces, programs: Object.fromEntries(versions) };
}

export async function listDisks(host: Looker, signal: AbortSignal): Promise<readonly HostDisk[]> {
  const [devices, links, owners] = await Promise.all([
    listDevices(host.commands, signal),
    readLinks(),
    readOwners(host),
  ]);
  const osds = (await host.ceph?.listOsds()) ?? [];
  const inspectDisk = async ({
    path,
    ro,
  }: BlockDevice): Promise<Pick<HostDisk, 'content' | 'inUse' | 'osd'>> => {
    const owner = owners.get(await realpath(path));
    if (owner !== undefined) return { inUse: owner };
    if (ro) return { inUse: 'it is read-only' };
    if (await isBusy(path)) return { inUse: 'it is mounted, or used by another device' };
    // Check the OSD label too: the disk may belong to a local OSD that is down, and that was created under another path.
    const osd = await readOsdLabel(host.commands, path, signal);
    if (osds.includes(osd ?? '')) return { inUse: ofCeph };
    return { osd, content: await findDiskSignature(createPoolFiles(host.commands), path, signal) };
  };
  const all = await Promise.all(
    devices.map(async (device): Promise<HostDisk> => {
      const found = await inspectDisk(device).catch((error: unknown) => ({
        inUse: `it cannot be read: ${describeError(error)}`,
      }));
      return { ...describe(device, links.get(await realpath(device.path)) ?? []), ...found };
    }),
  );
  signal.throwIfAborted();
  // A disk with a used partition is marked as used here, because nothing locks it while that partition's pool or
  // OSD is down.
  const taken = new Set(all.filter(({ inUse }) => inUse !== undefined).map(({ partOf }) => partOf));
  // Hides the loop devices of instances' disks and of snaps.
  const isClutter = ({ type, inUse, names }: HostDisk): boolean =>
    type === 'loop' && inUse !== undefined && inUse !== ofCeph && !owners.has(names[0] ?? '');
  return all
    .filter((disk) => !isClutter(disk))
    .map((disk) =>
      taken.has(disk.names[0])
        ? { ...disk, content: undefined, inUse: disk.inUse ?? 'one of its partitions is in use' }
        : disk,
    );
}

function describe(
  { path, size, type, tran, model, serial, rm, pkname }: BlockDevice,
  links: readonly string[],
): HostDisk {
  return {
    path: links[0] ?? path,
    names: [path, ...links],
    sizeBytes: size,
    type: type === 'disk' ? (tran ?? type) : type,
    model: model?.trim() ?? '',
    serial: serial ?? '',
    isRemovable: rm,
    isWhole: type === 'disk',
    partOf: pkname === null ? undefined : `/dev/${pkname}`,
  };
}

/**
 * Returns the stable links of each device. Links that derive from a disk's content are omitted, because a wipe removes them.
 */
async function readLinks(): Promise<ReadonlyMap<string, readonly string[]>> {
  const found = new Map<string, string[]>();
  for (const directory of nameDirectories) {
    const names = (await listDirectory(directory)).filter((name) => /^(?!lvm-pv-)[\w.:+@=,-]+$/.test(name));
    for (const link of names.toSorted(compareText).map((name) => join(directory, name))) {
      const device = await realpath(link).catch(() => link);
      found.set(device, [...(found.get(device) ?? []), link]);
    }
  }
  return found;
}

/** Maps each device that Muster uses to a description of that use, even if the device is not mounted at the moment. */
async function readOwners({ ceph, places }: Looker): Promise<ReadonlyMap<string, string>> {
  const records = createRecordStore<PoolRecord>(join(places.records, 'pools'));
  const found = new Map<string, string>();
  for (const name of await records.list()) {
    const { source = '', isBeingMade } = (await records.get(name)) ?? {};
    if (source.startsWith('/dev/') && isBeingMade !== true)
      found.set(await realpath(source).catch(() => source), `it contains the pool ${name}`);
  }
  for (const uid of (await ceph?.listOsds()) ?? []) {
    const device = await realpath(join(places.ceph, 'osd', uid, 'block')).catch(() => '');
    if (device !== '' && (await isOpenExclusively(device))) found.set(device, ofCeph);
  }
  return found;
}

/** Omits the interfaces that Muster and Open vSwitch created. */
async function listInterfaces({ commands }: Looker, signal: AbortSignal): Promise<readonly HostInterface[]> {
  const links = [...(await listLinks(commands, signal)).values()];
  const isOurs = /^(lo$|muster|ovs-|br-int$|genev_sys|m[a-z][0-9a-f]{12}$)/;
  return links
    .filter(
      ({ ifname, ifalias = '', linkinfo }) =>
        !isOurs.test(ifname) && !ifalias.startsWith('muster:') && linkinfo?.info_kind !== 'tun',
    )
    .map(({ ifname, master, linkinfo, addr_info: own = [] }) => ({
      name: ifname,
      isBridge: linkinfo?.info_kind === 'bridge',
      addresses: own.flatMap(({ local, prefixlen, scope }) =>
        scope === 'global' ? [`${local ?? ''}/${prefixlen ?? 0}`] : [],
      ),
      master,
    }));
}
