import { instanceProfiles, instanceType } from '../../../api/defaults.ts';
import type { Instance } from '../../../api/generated/instance.ts';
import { suggestValidValues } from '../../../base/suggest-valid-values.ts';
import { containsSubnet } from '../../../base/net/subnets.ts';
import { UsageError } from '../../../base/usage-error.ts';
import { configChangeFor, readConfigKey } from '../../../lxd/instance-settings.ts';

type Test = (instance: Instance, value: string) => boolean;

const hasAddress: Test = ({ status }, value) =>
  (status?.addresses ?? []).some(({ address }) => containsSubnet(value, address));

const tests: ReadonlyMap<string, Test> = new Map<string, Test>([
  ['name', ({ metadata }, value) => matchesFilter(metadata.name, value)],
  ['status', ({ status }, value) => (status?.state ?? 'Pending').toLowerCase() === value.toLowerCase()],
  ['type', ({ spec }, value) => instanceType(spec) === value.toLowerCase()],
  ['location', ({ status }, value) => status?.member === value],
  ['image', ({ spec }, value) => spec.image === value],
  ['profile', ({ spec }, value) => instanceProfiles(spec).includes(value)],
  ['ipv4', hasAddress],
  ['ipv6', hasAddress],
]);

const fixedValues: ReadonlyMap<string, readonly string[]> = new Map([
  [
    'status',
    ['pending', 'preparing', 'stopped', 'starting', 'running', 'stopping', 'frozen', 'error', 'unknown'],
  ],
  ['type', ['container', 'virtual-machine']],
]);

/** `KEY=VALUE,VALUE` as `lxc list` takes it. An unknown key is refused: it would silently match nothing. */
export function parseFilter(word: string): (instance: Instance) => boolean {
  const key = word.slice(0, word.indexOf('='));
  const values = word.slice(key.length + 1).split(',');
  const test = tests.get(key.toLowerCase());
  const choices = fixedValues.get(key.toLowerCase());
  const wrong = values.find((value) => choices?.includes(value.toLowerCase()) === false);
  if (wrong !== undefined)
    throw new UsageError(`${key} cannot be "${wrong}"; ${suggestValidValues(wrong, choices ?? [])}`);
  if (test === undefined || key.toLowerCase() === 'name') requirePattern(values.join());
  if (test !== undefined) return (instance) => values.some((value) => test(instance, value));
  if (!key.includes('.'))
    throw new UsageError(
      `unknown filter "${key}"; use ${[...tests.keys()].join(', ')}, or an instance setting`,
    );
  // This throws for an unknown key, even if there is no instance to test.
  readConfigKey({}, key);
  // A manifest may have 512MiB where "muster config set" has stored 512Mi.
  const spellings = values.flatMap((value) => [value, normalize(key, value)]);
  return ({ spec }) => {
    const found = readConfigKey(spec, key);
    return (
      spellings.includes(found) ||
      (found !== '' && [word.slice(key.length + 1), ...values].some((value) => matchesFilter(found, value)))
    );
  };
}

/** A word without `=`: the start of a name, or a regular expression for it. */
export function parseNameFilter(word: string): (instance: Instance) => boolean {
  if (word.includes('/'))
    throw new UsageError(
      `"${word}" names a snapshot; "muster info ${word.split('/')[0] ?? ''}" lists the snapshots`,
    );
  if (compile(word) === undefined)
    throw new UsageError(`"${word}" is neither the start of a name nor a regular expression`);
  return ({ metadata }) => metadata.name.startsWith(word) || matchesFilter(metadata.name, word);
}

/** An invalid pattern would silently match nothing. */
export function requirePattern(pattern: string): void {
  if (compile(pattern) === undefined)
    throw new UsageError(
      `"${pattern}" is not a regular expression; put a backslash before a character such as "("`,
    );
}

export function matchesFilter(text: string, pattern: string): boolean {
  return compile(pattern)?.test(text) === true;
}

/** As in `lxc`, a pattern without `^` or `$` has to match the whole text. */
function compile(pattern: string): RegExp | undefined {
  try {
    return new RegExp(/[$^]/.test(pattern) ? pattern : `^${pattern}$`);
  } catch {
    return undefined;
  }
}

/** Returns the value as it is stored. A regular expression need not be a valid value. */
function normalize(key: string, value: string): string {
  return /[$*+?[\\^|]/.test(value) ? value : readConfigKey(configChangeFor([[key, value]]), key);
}
