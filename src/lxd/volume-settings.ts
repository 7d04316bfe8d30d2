import type { StorageVolume } from '../api/generated/storage-volume.ts';
import { flag, readKey, setByPath, snapshotKeys, text } from './key-tables.ts';
import { nameKnown } from '../base/name-known.ts';
import { UsageError } from '../base/usage-error.ts';

const keys = new Map(
  Object.entries({ size: text('size'), 'security.shared': flag('shared'), ...snapshotKeys }),
);

/** From LXD's keys of a volume, a merge patch of its spec. An empty value takes a key away. */
export function readVolumePatch(values: ReadonlyMap<string, string>): object {
  return read(values, null);
}

/** The same for a new volume. */
export function readVolumeSettings(
  values: ReadonlyMap<string, string>,
): Pick<StorageVolume['spec'], 'shared' | 'size' | 'snapshots'> {
  return read(values, undefined);
}

function read(values: ReadonlyMap<string, string>, empty: null | undefined): object {
  const spec = {};
  for (const [key, given] of values) {
    const rule = keys.get(key);
    if (rule === undefined)
      throw new UsageError(`a volume has no setting "${key}"; ${nameKnown(key, [...keys.keys()])}`);
    const found = given === '' ? { path: rule.path, value: empty } : readKey(rule, given);
    if (found === undefined) throw new UsageError(`${key}: "${given}" is not ${rule.expects}`);
    setByPath(spec, found.path, found.value);
  }
  return spec;
}
