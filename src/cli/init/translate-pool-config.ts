import { isPoolSetting, readPoolSettings } from '../../lxd/pool-settings.ts';
import { UsageError } from '../usage-error.ts';
import type { PreseedPool } from './preseed.ts';

/** What LXD's `source` says of a pool that all members share. */
const sharedSources: Readonly<Record<string, string>> = { ceph: 'ceph.osd.pool_name', cephfs: 'cephfs.path' };

/** The part of a StoragePool's spec that the `config` of a preseed's pool says. */
export function translatePoolConfig({ name, driver, config }: PreseedPool, member: string): object {
  const where = `preseed: storage_pools: ${name}: config`;
  const { source = '', ...rest } = config;
  // LXD repeats there what the source says.
  const given = Object.entries(rest).filter(
    ([key, value]) => !(['lvm.vg_name', 'zfs.pool_name'].includes(key) && value === source),
  );
  const notes = given.filter(([key]) => key.startsWith('user.'));
  const settings = given.filter(([key]) => !key.startsWith('user.'));
  const unknown = settings.find(([key]) => !isPoolSetting(key));
  if (unknown !== undefined)
    throw new UsageError(`${where}: the key "${unknown[0]}" is not supported by this release`);
  const isOwn = source !== '' && !Object.hasOwn(sharedSources, driver);
  try {
    return {
      ...readPoolSettings({ ...listImplied(driver, source), ...Object.fromEntries(settings) }),
      ...(notes.length > 0 && { config: Object.fromEntries(notes) }),
      ...(isOwn && { members: [{ name: member, source }] }),
    };
  } catch (error) {
    throw new UsageError(where, { cause: error });
  }
}

function listImplied(driver: string, source: string): Readonly<Record<string, string>> {
  if (source === '') return {};
  const shared = sharedSources[driver];
  if (shared !== undefined) return { [shared]: source };
  // Who names a volume group or a dataset means one that is there.
  return ['lvm', 'zfs'].includes(driver) && !source.startsWith('/') ? { 'source.take_over': 'true' } : {};
}
