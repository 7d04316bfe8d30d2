import { parseBytes } from '../api/formats/quantity.ts';
import { asObject, asText } from '../base/json-object.ts';
import { suggestValidValues } from '../base/suggest-valid-values.ts';
import { UsageError } from '../base/usage-error.ts';
import { findRule, flag, integer, list, setByPath, text, type KeyTable } from './key-tables.ts';
import { patchSpec } from './translate-config.ts';

const clusterFile = (driver: string) => ({
  ...text(driver, 'configFile'),
  read: (name: string) => `/etc/ceph/${name}.conf`,
  format: (file: unknown) => String(file).replace(/^\/etc\/ceph\/(.*)\.conf$/, '$1'),
});

/** LXD's pool keys. The API validates which driver supports which field. */
const poolKeys: KeyTable['keys'] = {
  size: text('size'),
  'volume.size': text('volumeSize'),
  'btrfs.preallocate': flag('btrfs', 'preallocate'),
  'ceph.cluster_name': clusterFile('ceph'),
  'ceph.user.name': text('ceph', 'user'),
  'ceph.osd.pool_name': text('ceph', 'osdPool'),
  'ceph.osd.pg_num': integer('ceph', 'placementGroups'),
  'ceph.osd.pool_size': integer('ceph', 'replicas'),
  'ceph.osd.data_pool_name': text('ceph', 'dataPool'),
  'ceph.osd.force_reuse': flag('takeOver'),
  'cephfs.cluster_name': clusterFile('cephfs'),
  'cephfs.user.name': text('cephfs', 'user'),
  'cephfs.path': { ...text('cephfs'), read: readCephfsPath, format: formatCephfsPath },
  'lvm.use_thinpool': {
    ...flag('lvm', 'provisioning'),
    read: (value) => ({ true: 'Thin', false: 'Thick' })[String(flag().read(value))],
    format: (value) => String(value === 'Thin'),
  },
  'lvm.thinpool_name': text('lvm', 'thinPool'),
  'lvm.thinpool_metadata_size': text('lvm', 'metadataSize'),
  'lvm.vg.force_reuse': flag('takeOver'),
  'nfs.export': {
    path: ['nfs'],
    read: readNfsExport,
    format: formatNfsExport,
    expects: 'SERVER:/PATH or [IPV6]:/PATH',
  },
  'nfs.mount_options': list('nfs', 'mountOptions'),
  'rsync.bwlimit': { path: ['rsyncKiBPerSecond'], read: readKibibytes, expects: 'a size' },
  'zfs.pool_name': text('zfs', 'poolName'),
  'volume.zfs.block_mode': flag('zfs', 'blockMode'),
  'volume.zfs.blocksize': text('zfs', 'recordSize'),
  'source.take_over': flag('takeOver'),
};

export function selectPoolKeys(isChosen: (key: string) => boolean): KeyTable['keys'] {
  return Object.fromEntries(Object.entries(poolKeys).filter(([key]) => isChosen(key)));
}

/** Translates LXD's pool keys to a partial StoragePool spec. */
export function readPoolSettings(settings: Readonly<Record<string, string>>): object {
  const patches = Object.entries(settings).map(([key, given]) => {
    const rule = key.startsWith('user.') ? text('config', key) : findRule(poolKeys, key);
    if (rule === undefined)
      throw new UsageError(
        `a storage pool has no setting "${key}"; ${suggestValidValues(key, [...Object.keys(poolKeys), 'source', 'user.*'])}`,
      );
    const patch = {};
    const value = rule.read(given);
    if (value === undefined) throw new UsageError(`${key} must be ${rule.expects}, not "${given}"`);
    setByPath(patch, rule.path, value);
    return patch;
  });
  // Merge the patches deeply, because several keys can write to the same section of the spec.
  return patches.reduce<object>(patchSpec, {});
}

/** As for rsync, a number without a unit counts KiB. */
function readKibibytes(value: string): number | undefined {
  if (/^\d+$/.test(value)) return Number(value);
  return /^\d{1,6}([kMG]|[KMG]i)?B$/.test(value) ? Math.ceil(parseBytes(value) / 1024) : undefined;
}

function readCephfsPath(value: string): object {
  const [fileSystem, ...directories] = value.split('/');
  return directories.length === 0 ? { fileSystem } : { fileSystem, path: `/${directories.join('/')}` };
}

function formatCephfsPath(section: unknown): string {
  const { fileSystem = '', path = '' } = asObject(section);
  return asText(fileSystem) + asText(path);
}

function readNfsExport(value: string): object | undefined {
  const [, bracketed, plain, path] = /^(?:\[(.+)\]|([^:/]+)):(\/.*?)\/?$/.exec(value) ?? [];
  return path === undefined ? undefined : { server: bracketed ?? plain, path };
}

function formatNfsExport(section: unknown): string {
  const { server, path } = asObject(section);
  return `${asText(server).replace(/.*:.*/, '[$&]')}:${asText(path)}`;
}
