import { instanceProfiles, instanceType } from '../../api/defaults.ts';
import type { Instance } from '../../api/generated/instance.ts';
import { containsSubnet } from '../../base/net/subnets.ts';
import { UsageError } from '../usage-error.ts';
import { configChangeFor, readConfigKey } from './instance-config.ts';

type Test = (instance: Instance, value: string) => boolean;

const hasAddress: Test = ({ status }, value) =>
  (status?.addresses ?? []).some(({ address }) => containsSubnet(value, address));

const tests: ReadonlyMap<string, Test> = new Map<string, Test>([
  ['status', ({ status }, value) => (status?.state ?? 'Pending').toLowerCase() === value.toLowerCase()],
  ['type', ({ spec }, value) => instanceType(spec) === value],
  ['location', ({ status }, value) => status?.member === value],
  ['image', ({ spec }, value) => spec.image === value],
  ['profile', ({ spec }, value) => instanceProfiles(spec).includes(value)],
  ['ipv4', hasAddress],
  ['ipv6', hasAddress],
]);

/** `KEY=VALUE,VALUE` as `lxc list` takes it. An unknown key is refused: it would silently match nothing. */
export function parseFilter(word: string): (instance: Instance) => boolean {
  const key = word.slice(0, word.indexOf('='));
  const values = word.slice(key.length + 1).split(',');
  const test = tests.get(key);
  if (test !== undefined) return (instance) => values.some((value) => test(instance, value));
  if (!key.includes('.'))
    throw new UsageError(
      `unknown filter "${key}"; use ${[...tests.keys()].join(', ')}, or an instance setting`,
    );
  // A manifest may say 512MiB where "muster config set" has stored 512Mi.
  const spellings = values.flatMap((value) => [value, readConfigKey(configChangeFor([[key, value]]), key)]);
  return ({ spec }) => spellings.includes(readConfigKey(spec, key));
}
