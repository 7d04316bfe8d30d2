import { instanceRules } from '../../../src/lxd/instance-settings.ts';
import { networkRules } from '../../../src/lxd/network-settings.ts';
import { listOf, manyChars, manyFields, mapOf } from './large-objects.ts';

/** By the field that is large: a body must have only fields that its route takes, or it is refused early. */
type Bodies = Readonly<Record<string, () => object>>;

const nic = { type: 'nic', network: 'lan' };
const repeat = (word: string, count: number): string => listOf(count, () => word).join(',');

/** Bodies that are as large as the limits of LXD's API allow, or that expand when they are translated. */
export const largeLxdBodies: Bodies = {
  'many keys': () => ({ config: mapOf(9_900, () => 'a', 'user.') }),
  'many unknown keys': () => ({ config: mapOf(9_900, () => '', 'limits.memory.') }),
  'many devices': () => ({ devices: mapOf(3_300, () => nic) }),
  'many ranges': () => ({ devices: mapOf(2_400, () => ({ ...nic, 'vlan.tagged': repeat('1-4000', 15) })) }),
  'many profiles': () => ({ profiles: listOf(manyFields, () => 'default') }),
  'many properties': () => ({ properties: mapOf(manyFields, () => 'a') }),
  'many rules': () => ({
    ingress: listOf(12_000, () => ({ action: 'allow', state: 'enabled', source: '10.0.0.1' })),
  }),
  'many addresses': () => ({
    ingress: [
      { action: 'allow', state: 'enabled', source: listOf(manyFields, (word) => `$${word}`).join(',') },
    ],
  }),
  'many names': () => ({ groups: listOf(manyFields, (word) => word) }),
  'many members': () => ({ members: listOf(manyFields, () => 'n1') }),
};

/** For each key of the tables, a long value and one of many words. */
export function listLongValues(owner: 'network' | 'profile'): Bodies {
  const keys = Object.keys((owner === 'network' ? networkRules : instanceRules).keys);
  return Object.fromEntries(
    keys.flatMap((key) => [
      [`a long ${key}`, () => ({ config: { [key]: `${'1'.repeat(manyChars)}!` } })],
      [`many words in ${key}`, () => ({ config: { [key]: repeat('1', manyFields) } })],
    ]),
  );
}
