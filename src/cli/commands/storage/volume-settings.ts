import type { StorageVolume } from '../../../api/generated/storage-volume.ts';
import { flag, readKey, setByPath, snapshotKeys, text } from '../../lxd/key-tables.ts';
import { readKeyValues } from '../../words/key-values.ts';
import { nameKnown } from '../../words/name-known.ts';
import { UsageError } from '../../usage-error.ts';

const keys = new Map(
  Object.entries({ size: text('size'), 'security.shared': flag('shared'), ...snapshotKeys }),
);

/** From LXD's keys of a volume, a merge patch of its spec. An empty value takes a key away. */
export function readVolumePatch(words: readonly string[]): object {
  return read(words, null);
}

/** The same for a new volume. */
export function readVolumeSettings(
  words: readonly string[],
): Pick<StorageVolume['spec'], 'shared' | 'size' | 'snapshots'> {
  return read(words, undefined);
}

function read(words: readonly string[], empty: null | undefined): object {
  const spec = {};
  for (const [key, given] of readKeyValues(words)) {
    const rule = keys.get(key);
    if (rule === undefined)
      throw new UsageError(`a volume has no setting "${key}"; ${nameKnown(key, [...keys.keys()])}`);
    const found = given === '' ? { path: rule.path, value: empty } : readKey(rule, given);
    if (found === undefined) throw new UsageError(`${key}: "${given}" is not ${rule.expects}`);
    setByPath(spec, found.path, found.value);
  }
  return spec;
}
