import { memberSettings } from '../api/defaults.ts';
import type { Member, MemberSpec } from '../api/generated/member.ts';
import { UsageError } from '../base/usage-error.ts';
import { suggestValidValues } from '../base/suggest-valid-values.ts';

/** A merge patch of the spec: null restores a field's default. */
export type MemberChange = { readonly [K in keyof MemberSpec]?: MemberSpec[K] | null };

const schedulings: readonly NonNullable<MemberSpec['scheduling']>[] = ['all', 'group', 'manual'];

const memberKeys = [
  'scheduler.instance',
  'failure_domain',
  'description',
  'cluster.https_address',
  'core.https_address',
] as const;

/** All of LXD's member keys that the member has a value for. */
export function readSettings(member: Member): Readonly<Record<string, string>> {
  const keys = [...memberKeys, ...Object.keys(member.spec.config ?? {})];
  const values = keys.map((key): readonly [string, string] => [key, readSetting(member, key)]);
  return Object.fromEntries<string>(values.filter(([, value]) => value !== ''));
}

/** The value of one of LXD's member keys. */
export function readSetting({ spec }: Member, key: string): string {
  const settings = memberSettings(spec);
  switch (key) {
    case 'scheduler.instance':
      return settings.scheduling;
    case 'failure_domain':
      return settings.failureDomain;
    case 'description':
      return spec.description ?? '';
    case 'cluster.https_address':
      return spec.address;
    case 'core.https_address':
      return (spec.clientAddresses ?? []).join(',');
    default:
      checkUserKey(key);
      return spec.config?.[key] ?? '';
  }
}

/** Returns one merge patch for several keys. */
export function memberPatchForKeys(values: ReadonlyMap<string, string | undefined>): MemberChange {
  return [...values].reduce<MemberChange>((all, [key, value]) => {
    const change = memberPatchForKey(key, value);
    const config = { ...all.config, ...change.config };
    return { ...all, ...change, ...(Object.keys(config).length === 0 ? {} : { config }) };
  }, {});
}

/** Returns a merge patch that sets the key. An undefined value restores its default. */
export function memberPatchForKey(key: string, value: string | undefined): MemberChange {
  switch (key) {
    case 'scheduler.instance':
      return { scheduling: value === undefined ? null : checkScheduling(value) };
    case 'failure_domain':
      if (value === '') throw new UsageError('the name of a failure domain cannot be empty');
      return { failureDomain: value ?? null };
    case 'description':
      return { description: value ?? null };
    case 'cluster.https_address':
      if (value === undefined) throw new UsageError('cluster.https_address of a member cannot be unset');
      return { address: withDefaultPort(value) };
    case 'core.https_address':
      return {
        clientAddresses: value === undefined || value === '' ? null : value.split(',').map(withDefaultPort),
      };
    default:
      // A null inside the map removes only that key (RFC 7386).
      return { config: { [checkUserKey(key)]: value ?? null } } as MemberChange;
  }
}

function checkScheduling(value: string): NonNullable<MemberSpec['scheduling']> {
  const known = schedulings.find((scheduling) => scheduling === value);
  if (known !== undefined) return known;
  throw new UsageError(`scheduler.instance cannot be "${value}"; use one of ${schedulings.join(', ')}`);
}

function checkUserKey(key: string): string {
  if (key.startsWith('user.') && key.length > 'user.'.length) return key;
  throw new UsageError(
    `a member has no setting "${key}"; ${suggestValidValues(key, [...memberKeys, 'user.*'])}`,
  );
}

/** Normalizes an address: LXD omits the default port, and accepts `:PORT` for the wildcard. */
export function withDefaultPort(text: string): string {
  const address = text.trim();
  if (address === '') throw new UsageError('write every address as host or host:port');
  if (/^:\d+$/.test(address)) return `[::]${address}`;
  if (/^[0-9a-fA-F]*:[0-9a-fA-F:.]*:[0-9a-fA-F:.]*$/.test(address)) return `[${address}]:8443`;
  return /:\d+$/.test(address) ? address : `${address}:8443`;
}
