import { asObject, isJsonObject } from '../../../base/json-object.ts';
import type {
  LxdDevices,
  LxdInstance,
  LxdSnapshot,
  LxdVolume,
  LxdConfigMap,
} from '../../../lxd/lxd-objects.ts';
import { parseYaml } from '../../shared/yaml.ts';
import { printableText } from '../../../base/tar/entry.ts';
import type { IdRange } from '../owners.ts';

export interface LxdIndex {
  readonly type: 'container' | 'custom' | 'virtual-machine';
  /** The storage driver whose streams the export contains. Absent if it contains files. */
  readonly optimizedFor?: string | undefined;
  /** Absent before LXD 5.0, whose exports have this in `backup.yaml` on the disk. */
  readonly instance?: LxdInstance | undefined;
  readonly volume?: LxdVolume | undefined;
  readonly snapshots: readonly LxdSnapshot[];
}

type Fields = Readonly<Record<string, unknown>>;

export const maxYamlBytes = 16 * 1024 ** 2;
const maxSnapshots = 10_000;

/** Versions 1 and 2. `backupYaml` stands in for a `config` that the index lacks. */
export function parseLxdIndex(text: string, backupYaml?: string): LxdIndex {
  const index = parseFields(text, 'index.yaml');
  const config =
    backupYaml === undefined ? asObject(index['config']) : parseFields(backupYaml, 'backup.yaml');
  const version = textOf(config['version']);
  if (!['', '0', '1', '2'].includes(version))
    throw new Error(`its index has version ${printableText(version)}, and this release reads 1 and 2`);
  const type = textOf(index['type']) || 'container';
  if (type !== 'container' && type !== 'virtual-machine' && type !== 'custom')
    throw new Error(`it contains a ${printableText(type)}, which is not supported`);
  const name = textOf(index['name']);
  const optimizedFor = index['optimized'] === true ? textOf(index['backend']) : undefined;
  if (type === 'custom') {
    const volume = config['volume'] ?? listOf(config['volumes'])[0];
    const snapshots = readSnapshots(index, config['volume_snapshots'] ?? asObject(volume)['snapshots']);
    const contentType = textOf(asObject(volume)['content_type']);
    return {
      type,
      optimizedFor,
      snapshots,
      volume: { ...readDescribed(volume, name), content_type: contentType },
    };
  }
  const said = config['instance'] ?? config['container'];
  const instance = isJsonObject(said) ? { ...readInstance(said, name), type } : undefined;
  return { type, optimizedFor, instance, snapshots: readSnapshots(index, config['snapshots']) };
}

/** Rejects YAML aliases. Neither program writes them, and with them a few lines could expand to billions of values. */
export function parseFields(text: string, file: string): Fields {
  try {
    return asObject(parseYaml(text, { maxAliases: 0 }));
  } catch (error) {
    const [why = ''] = String(error instanceof Error ? error.message : error).split('\n', 1);
    throw new Error(`${file} is not valid LXD or Incus YAML`, { cause: printableText(why) });
  }
}

function readDescribed(value: unknown, name: string) {
  const { description, config } = asObject(value);
  return { name, description: textOf(description), config: valuesOf(config) };
}

function readInstance(said: Fields, name: string): LxdInstance {
  return {
    ...readDescribed(said, name),
    architecture: textOf(said['architecture']),
    ephemeral: said['ephemeral'] === true,
    profiles: listOf(said['profiles']).map(textOf),
    devices: devicesOf(said['devices']),
    expanded_config: valuesOf(said['expanded_config']),
    expanded_devices: devicesOf(said['expanded_devices']),
  };
}

/** The index lists the snapshots that are in the file. The configuration may describe more. */
function readSnapshots(index: Fields, described: unknown): readonly LxdSnapshot[] {
  const names = listOf(index['snapshots']).map(textOf);
  if (names.length > maxSnapshots) throw new Error(`it has more than ${maxSnapshots} snapshots`);
  if (new Set(names).size < names.length || names.some((name) => !/^[^/]+$/.test(name)))
    throw new Error('its index has a duplicate or invalid snapshot name');
  const known = new Map(
    listOf(described).map((one) => [textOf(asObject(one)['name']).split('/').at(-1), one]),
  );
  return names.map((name) => {
    const said = asObject(known.get(name));
    const times = { created_at: textOf(said['created_at']), expires_at: textOf(said['expires_at']) };
    return { ...readDescribed(said, name), ...times, stateful: said['stateful'] === true };
  });
}

/** Returns the ID map by which the owners on that disk are shifted. */
export function readIdRanges(config: LxdConfigMap | null | undefined): readonly IdRange[] {
  const text = config?.['volatile.last_state.idmap'] ?? config?.['volatile.idmap.last'] ?? '';
  const ranges = listOf(text === '' ? [] : JSON.parse(text)).map(asObject);
  // The kernel allows 340 ranges each for user and group IDs.
  if (ranges.length > 680) throw new Error('its ID map is too long');
  return ranges.map(({ Isuid, Isgid, Hostid, Nsid, Maprange }) => {
    const [hostId, insideId, count] = [Hostid, Nsid, Maprange].map((id) => {
      if (typeof id === 'number' && id >>> 0 === id) return id;
      throw new Error('its ID map has an invalid number');
    }) as [number, number, number]; // mapped from a list of three
    return { isUser: Isuid === true, isGroup: Isgid === true, hostId, insideId, count };
  });
}

export function listOf(value: unknown): readonly unknown[] {
  return Array.isArray(value) ? value : [];
}

export function textOf(value: unknown): string {
  return typeof value === 'string' || typeof value === 'number' || typeof value === 'boolean'
    ? String(value)
    : '';
}

function valuesOf(value: unknown): LxdConfigMap {
  return Object.fromEntries(Object.entries(asObject(value)).map(([key, one]) => [key, textOf(one)]));
}

function devicesOf(value: unknown): LxdDevices {
  return Object.fromEntries(Object.entries(asObject(value)).map(([name, one]) => [name, valuesOf(one)]));
}
