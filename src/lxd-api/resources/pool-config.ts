import { isDeepStrictEqual } from 'node:util';
import type { StoragePool } from '../../api/generated/storage-pool.ts';
import { withMemberSize } from '../../api/storage/pool-size.ts';
import { poolForm } from '../../lxd/forms/storage-forms.ts';
import type { LxdConfigMap } from '../../lxd/lxd-objects.ts';
import { selectPoolKeys } from '../../lxd/pool-settings.ts';
import type { ConfigRules } from '../../lxd/translate-config.ts';
import { annotateVerbatimConfig, toLxdConfig } from '../../lxd/views/config-view.ts';
import { toLxdSize } from '../../lxd/views/portable-values.ts';
import { LxdError } from '../reply.ts';

/** LXD's member-specific keys. Only `source` and `size` can differ between the members of a StoragePool. */
export const memberSpecificPoolKeys =
  /^(source|size|zfs\.pool_name|lvm\.(thinpool|vg)_name|lvm\.vg\.force_reuse)$/;

/** Three LXD keys map to the field `takeOver`, so each is shown only if the client has written it. */
const rules: ConfigRules = { keys: selectPoolKeys((key) => !/\.(force_reuse|take_over)$/.test(key)) };
/** The config keys that an update unsets by omitting them. */
const unsettable = /^(user|volume\.size$|rsync\.bwlimit$)/;
const note = (): undefined => undefined;

export function toLxdPoolConfig(pool: StoragePool, member: string | undefined): LxdConfigMap {
  const entries = [...(pool.spec.members ?? []), ...(pool.status?.members ?? [])];
  const source = entries.find((one) => one.name === member && one.source !== undefined)?.source;
  const size = findOwnSize(pool, member);
  return {
    ...toLxdConfig(rules, pool),
    ...(source !== undefined && { source }),
    ...(size !== undefined && { size: toLxdSize(size) }),
  };
}

function findOwnSize({ spec }: StoragePool, member: string | undefined): string | undefined {
  return spec.members?.find(({ name }) => name === member)?.size;
}

/** A size that all members share becomes the pool's default, so that it also applies to members that join later. */
export function buildPool(
  blank: StoragePool,
  shared: LxdConfigMap,
  configs: ReadonlyMap<string, LxdConfigMap>,
): StoragePool {
  if (new Set(configs.values().map(({ size }) => size)).size <= 1)
    return buildUniformPool(blank, shared, configs);
  const unsized = new Map([...configs].map(([member, { size: _size, ...own }]) => [member, own]));
  const pool = buildUniformPool(blank, shared, unsized);
  let { spec } = pool;
  for (const [member, { size }] of configs) if (size) spec = withMemberSize(spec, member, size);
  return { ...pool, spec };
}

function buildUniformPool(
  blank: StoragePool,
  shared: LxdConfigMap,
  configs: ReadonlyMap<string, LxdConfigMap>,
): StoragePool {
  const { description } = blank.spec;
  const translate = (own: LxdConfigMap, member?: string): StoragePool['spec'] =>
    poolForm.translate({ config: { ...shared, ...own }, description }, blank.spec, { member, note });
  const specs = [...configs].map(([member, own]) => translate(own, member));
  const [common = translate({}), ...others] = specs.map((spec) => ({ ...spec, members: undefined }));
  if (others.some((spec) => !isDeepStrictEqual(spec, common)))
    throw new LxdError(
      400,
      'Only the keys "source" and "size" may differ between the members of a pool, and only for local drivers',
    );
  const members = specs.flatMap((spec) => spec.members ?? []);
  const { source: _source, ...own } = [...configs.values()][0] ?? {};
  return annotateVerbatimConfig(
    rules,
    { ...blank, spec: { ...common, ...(members.length > 0 && { members }) } },
    { ...shared, ...own },
  );
}

export function writePoolConfig(
  stored: StoragePool,
  description: string | undefined,
  config: LxdConfigMap,
  member: string | undefined,
): StoragePool {
  const before = toLxdPoolConfig(stored, member);
  const { source = before['source'], ...given } = config;
  if (source !== before['source']) throw new LxdError(400, 'The key "source" of a pool cannot be changed');
  const ownSize = findOwnSize(stored, member);
  const hasOneSize =
    ownSize === undefined && (stored.status?.members ?? []).every(({ name }) => name === member);
  if (member === undefined || hasOneSize) return writeSharedConfig(stored, description, given);
  const { size, ...shared } = given;
  const pool = writeSharedConfig(stored, description, shared);
  const isSame = size ? size === before['size'] : ownSize === undefined;
  return isSame ? pool : { ...pool, spec: withMemberSize(pool.spec, member, size || undefined) };
}

function writeSharedConfig(
  stored: StoragePool,
  description: string | undefined,
  given: LxdConfigMap,
): StoragePool {
  const shown = toLxdPoolConfig(stored, undefined);
  const fixed = Object.keys(shown).find((key) => !given[key] && !unsettable.test(key));
  // An update may omit a member-specific key, because LXD shows such a key only with `?target=`.
  if (fixed !== undefined && !memberSpecificPoolKeys.test(fixed))
    throw new LxdError(400, `The key "${fixed}" of a pool cannot be unset`);
  const kept = Object.entries(shown).filter(([key]) => memberSpecificPoolKeys.test(key) && !given[key]);
  const changed = Object.entries(given).filter(
    ([key, value]) => shown[key] !== value || unsettable.test(key),
  );
  const spec = poolForm.translate({ config: Object.fromEntries(changed), description }, stored.spec, {
    note,
  });
  return annotateVerbatimConfig(rules, { ...stored, spec }, { ...given, ...Object.fromEntries(kept) });
}
