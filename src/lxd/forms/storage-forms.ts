import type { StoragePoolSpec } from '../../api/generated/storage-pool.ts';
import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import { driverHas } from '../../api/storage/driver-capabilities.ts';
import { withKeyErrorPath, KeyError } from '../key-error.ts';
import type { LxdConfigMap } from '../lxd-objects.ts';
import { readPoolSettings } from '../pool-settings.ts';
import { patchSpec } from '../translate-config.ts';
import { volumeRules } from '../volume-settings.ts';
import {
  commonReadOnlyFields,
  translateDescriptionAndConfig,
  type LxdForm,
  type TranslationContext,
} from './lxd-form.ts';
import { sanitizeName } from './site-naming.ts';

/** For each shared driver: the setting that LXD's `source` is an alias for. */
const sharedSources: ReadonlyMap<string, string> = new Map([
  ['ceph', 'ceph.osd.pool_name'],
  ['cephfs', 'cephfs.path'],
  ['nfs', 'nfs.export'],
]);
/** Where LXD and Incus put a pool that names no source. */
const defaultSource =
  /^\/var\/(snap\/lxd\/common\/lxd|lib\/(lxd|incus))\/(disks\/[^/]+\.img|storage-pools\/[^/]+)$/;

/** Most settings of a pool are fixed when it is created, so an absent key keeps its value. */
export const poolForm: LxdForm<StoragePoolSpec> = {
  fields: ['config', 'description', 'driver'],
  readOnly: [...commonReadOnlyFields, 'locations', 'status'],
  translate({ config = {}, description, driver: given }, stored, site) {
    const driver = given ?? stored.driver;
    const { source, settings } = splitSource(driver, config, site);
    // Apply all `user.*` keys as one patch, because there can be many and each patch copies the spec.
    const { user = [], own = [] } = Object.groupBy(Object.entries(settings), ([key]) =>
      key.startsWith('user.') ? 'user' : 'own',
    );
    const patches = own.map(([key, value]) =>
      withKeyErrorPath(['config', key], () => readPoolSettings({ [key]: value })),
    );
    const cleared = patchSpec(stored, {
      driver,
      description,
      config: null,
      volumeSize: null,
      rsyncKiBPerSecond: null,
    });
    const spec = patches.reduce<StoragePoolSpec>(
      patchSpec,
      patchSpec(cleared, { config: Object.fromEntries(user) }),
    );
    if (source === undefined || spec.members?.some((member) => member.source === source) === true)
      return spec;
    if (site.member === undefined)
      throw new KeyError(
        ['config', 'source'],
        'source is member-specific: set spec.members, or pass --target MEMBER to create',
      );
    return { ...spec, members: [{ name: site.member, source }] };
  },
};

/** Separates the member's own source from the settings, and adds those that the source implies. */
function splitSource(
  driver: string,
  config: LxdConfigMap,
  { note }: TranslationContext,
): { readonly source?: string; readonly settings: LxdConfigMap } {
  const { source = '', ...rest } = config;
  const isDefault = defaultSource.test(source);
  // These keys are LXD's own bookkeeping, not settings: a copy of the source, or a name that LXD generated.
  const isRecord = (key: string, value: string): boolean =>
    /^volatile\.(initial_source|pool\.pristine|uuid)$/.test(key) ||
    (['lvm.vg_name', 'zfs.pool_name'].includes(key) && (isDefault || value === source));
  const settings = Object.fromEntries(
    Object.entries(rest).filter(([key, value]) => value !== '' && !isRecord(key, value)),
  );
  if (isDefault)
    note(`source ${source} belongs to LXD or Incus; the pool is placed in Muster's data directory`);
  if (source === '' || isDefault) return { settings };
  const shared = sharedSources.get(driver);
  if (shared !== undefined) return { settings: { [shared]: source, ...settings } };
  const namesExisting = driverHas(driver, 'namedSource') && !source.startsWith('/');
  return { source, settings: { ...(namesExisting && { 'source.take_over': 'true' }), ...settings } };
}

export const volumeForm: LxdForm<StorageVolume['spec']> = {
  fields: ['config', 'content_type', 'description', 'pool', 'type'],
  readOnly: [...commonReadOnlyFields, 'created_at', 'location'],
  rules: volumeRules,
  translate(body, stored, site) {
    const { type = 'custom', pool, content_type: contentType } = body;
    if (type !== 'custom') throw new KeyError(['type'], `type must be custom, not "${type}"`);
    return patchSpec(translateDescriptionAndConfig(volumeRules, body, stored, site), {
      ...(pool !== undefined && { pool: sanitizeName('pool', pool, site.note) }),
      ...(contentType !== undefined &&
        contentType !== (stored.contentType ?? 'filesystem') && { contentType }),
    });
  },
};
