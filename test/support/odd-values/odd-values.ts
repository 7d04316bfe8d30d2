// Values that a schema may accept, but that code rarely expects.
import fc from 'fast-check';
import type { OpenApiSchema } from '../../../src/apiserver/schema/open-api-schema.ts';
import { memoize } from '../../../src/base/memoize.ts';

const zoned = 'fd42:0000:0000:0000:0000:0000:100.100.100.100%a';
const ipv4 = ['0.0.0.0', '255.255.255.255', '127.0.0.1'];
const ipv6 = [zoned, '::', '::ffff:1.2.3.4', '::1.2.3.4', 'FD42:0000:0000:0000:0000:0000:100.100.100.100'];
const times = [
  '0000-01-01T00:00:00+23:59',
  '9999-12-31T23:59:59-23:59',
  '2999-06-30T23:59:60Z',
  '2999-01-01T00:00:00+99:99',
  '2999-01-01t00:00:00.123456789123z',
  '2999-01-01 00:00:00Z',
];

export const oddFormats: Readonly<Record<string, readonly string[]>> = {
  'date-time': times,
  ipv4,
  ipv6,
  ip: [...ipv4, ...ipv6],
  cidr: ['0.0.0.0/0', '10.1.2.3/008', '::/0', '::ffff:1.2.3.4/128', '::1.2.3.4/96', `${zoned}/64`],
};

const words = [
  '',
  ' ',
  '0',
  '-1',
  '1e999',
  'NaN',
  'true',
  '__proto__',
  'constructor',
  'toString',
  '*',
  '..',
  'a/b',
];
const syntax = [
  '%',
  '%zz',
  '\\',
  '"',
  '(',
  '$&',
  'a\nb',
  '\0',
  '\u001b[2J',
  '\u202e',
  '\ud800',
  '𝔘'.repeat(20),
];

export const oddDocuments = [
  ...['null', '[null]', '{}', '{', '{"__proto__":{"a":1}}'],
  ...[null, 1, 'x', [null, 1], { a: null, b: 1, c: [1], d: [{ toString: 1 }, {}], e: { f: 1 } }].flatMap(
    (value) => {
      const keys = [
        'a',
        'alias',
        'config',
        'devices',
        'expiresAt',
        'profiles',
        'properties',
        'resources',
        'rules',
      ];
      const fields = Object.fromEntries(keys.map((key) => [key, value]));
      return [JSON.stringify(fields), JSON.stringify({ spec: fields, metadata: value })];
    },
  ),
];

export const oddTexts = [...words, ...syntax, ...times.slice(0, 3), zoned];

export const listOddValues = memoize((schema: OpenApiSchema): readonly unknown[] => {
  const { format = '', maxLength = 300, maximum, minimum, pattern, type } = schema;
  if (schema.enum !== undefined) return schema['x-muster-served'] ?? schema.enum;
  if (type === 'boolean') return [true, false];
  const largest = format === 'int32' ? 2 ** 31 - 1 : Number.MAX_SAFE_INTEGER;
  const numbers = [minimum ?? -largest, maximum ?? largest, Math.max(minimum ?? 1, 1)];
  if (type === 'integer' || type === 'number') return numbers;
  const texts = [...oddTexts, 'x'.repeat(Math.min(maxLength, 5_000))];
  if (pattern === undefined || format in oddFormats) return oddFormats[format] ?? texts;
  const expression = new RegExp(pattern);
  return [
    ...(type === undefined ? [0, 1] : []),
    ...texts.filter((text) => expression.test(text)),
    ...fc.sample(fc.stringMatching(expression), 24),
  ];
});
