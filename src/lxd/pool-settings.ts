import { nameKnown } from '../base/name-known.ts';
import { UsageError } from '../base/usage-error.ts';

type Key = readonly [field: string, read?: (value: string, key: string) => unknown];

/** Maps LXD's pool keys to fields of the spec. The API validates which driver supports which field. */
const keys: ReadonlyMap<string, Key> = new Map<string, Key>([
  ['size', ['size']],
  ['volume.size', ['volumeSize']],
  ['btrfs.preallocate', ['btrfs.preallocate', readSwitch]],
  ['ceph.cluster_name', ['ceph.configFile', locateCephConfig]],
  ['ceph.user.name', ['ceph.user']],
  ['ceph.osd.pool_name', ['ceph.osdPool']],
  ['ceph.osd.pg_num', ['ceph.placementGroups', readCount]],
  ['ceph.osd.pool_size', ['ceph.replicas', readCount]],
  ['ceph.osd.data_pool_name', ['ceph.dataPool']],
  ['ceph.osd.force_reuse', ['takeOver', readSwitch]],
  ['cephfs.cluster_name', ['cephfs.configFile', locateCephConfig]],
  ['cephfs.user.name', ['cephfs.user']],
  ['cephfs.path', ['cephfs', readCephfsPath]],
  ['lvm.use_thinpool', ['lvm.provisioning', (value, key) => (readSwitch(value, key) ? 'Thin' : 'Thick')]],
  ['lvm.thinpool_name', ['lvm.thinPool']],
  ['lvm.thinpool_metadata_size', ['lvm.metadataSize']],
  ['lvm.vg.force_reuse', ['takeOver', readSwitch]],
  ['nfs.export', ['nfs', readNfsExport]],
  ['nfs.mount_options', ['nfs', (value) => ({ mountOptions: value.split(',') })]],
  ['zfs.pool_name', ['zfs.poolName']],
  ['volume.zfs.block_mode', ['zfs.blockMode', readSwitch]],
  ['volume.zfs.blocksize', ['zfs.recordSize']],
  ['source.take_over', ['takeOver', readSwitch]],
]);

const userKey: Key = ['config', (value, key) => ({ [key]: value })];

/** Translates LXD's pool keys to a partial StoragePool spec. */
export function readPoolSettings(settings: Readonly<Record<string, string>>): object {
  const plain: Record<string, unknown> = {};
  const groups: Record<string, object> = {};
  for (const [key, text] of Object.entries(settings)) {
    const [field, read] = key.startsWith('user.') ? userKey : (keys.get(key) ?? []);
    if (field === undefined)
      throw new UsageError(
        `a storage pool has no setting "${key}"; ${nameKnown(key, [...keys.keys(), 'source', 'user.*'])}`,
      );
    const value = read === undefined ? text : read(text, key);
    const [outer = '', inner] = field.split('.');
    if (typeof value === 'object') groups[outer] = { ...groups[outer], ...value };
    else if (inner === undefined) plain[outer] = value;
    else groups[outer] = { ...groups[outer], [inner]: value };
  }
  return { ...plain, ...groups };
}

function locateCephConfig(cluster: string): string {
  return `/etc/ceph/${cluster}.conf`;
}

function readCephfsPath(value: string): object {
  const [fileSystem, ...directories] = value.split('/');
  return directories.length === 0 ? { fileSystem } : { fileSystem, path: `/${directories.join('/')}` };
}

function readNfsExport(value: string): object {
  const [, bracketed, plain, path] = /^(?:\[(.+)\]|([^:/]+)):(\/.*?)\/?$/.exec(value) ?? [];
  if (path === undefined)
    throw new UsageError(`an NFS export must be SERVER:/PATH or [IPV6]:/PATH, not "${value}"`);
  return { server: bracketed ?? plain, path };
}

function readCount(value: string, key: string): number {
  if (!/^\d+$/.test(value)) throw new UsageError(`${key} must be an integer, not "${value}"`);
  return Number(value);
}

function readSwitch(value: string, key: string): boolean {
  if (value !== 'true' && value !== 'false')
    throw new UsageError(`${key} must be true or false, not "${value}"`);
  return value === 'true';
}
