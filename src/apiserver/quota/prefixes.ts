import { musterGroup } from '../../api/meta.ts';
import { storagePrefix } from '../registry/storage-key.ts';

/** The storage prefixes of the kinds that limits apply to, and of the kinds that define limits. */
export const imagePrefix = storagePrefix(musterGroup, 'images');
export const volumePrefix = storagePrefix(musterGroup, 'storagevolumes');
export const instancePrefix = storagePrefix(musterGroup, 'instances');
export const instanceSetPrefix = storagePrefix(musterGroup, 'instancesets');
export const profilePrefix = storagePrefix(musterGroup, 'profiles');
export const snapshotPrefix = storagePrefix(musterGroup, 'snapshots');
export const limitRangePrefix = storagePrefix('', 'limitranges');
export const restrictionPrefix = storagePrefix(musterGroup, 'restrictions');
export const quotaPrefix = storagePrefix('', 'resourcequotas');
