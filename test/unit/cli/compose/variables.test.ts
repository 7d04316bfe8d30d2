import assert from 'node:assert/strict';
import { createSizeBudget } from '../../../../src/cli/compose/limits.ts';
import { parseEnvFile } from '../../../../src/cli/compose/parse-env-file.ts';
import { compose } from '../../../support/compose.ts';

function parse(text: string): Record<string, string> {
  const shell = new Map([['SHELL', 'outer']]);
  const variables = new Map<string, string>();
  const scope = {
    lookUp: (name: string) => shell.get(name),
    charge: createSizeBudget(),
    note: () => undefined,
  };
  parseEnvFile({ file: '.env', text }, scope, variables);
  return Object.fromEntries(variables);
}

describe('cli/compose: variables', () => {
  // The values are those of docker-compose 5.5.1.
  const values: readonly (readonly [line: string, value: string])[] = [
    ['A=https://${SITE}/in', 'https://shop/in'],
    ['A=abc#def # comment', 'abc#def'],
    ['A= # not a comment', '# not a comment'],
    ['export A = b c  ', 'b c'],
    ['A: b', 'b'],
    ['A=`b`', '`b`'],
    ['A=a$$b $ 5$', 'a$b $ 5$'],
    [String.raw`A="a\"b\tc\$SITE\\\d\0101" # comment`, 'a"b\tc$SITE\\\\dA'],
    [String.raw`A='$SITE\t\'#'`, String.raw`$SITE\t'#`],
    ['A="one\ntwo"', 'one\ntwo'],
    ['SHELL=inner\nA=$SHELL', 'outer'],
    ['A=${NO:-${NO-${SITE}}}!${SITE:+x}${NO+y}', 'shop!x'],
    ['A=${SITE:-${NO:?unused}}', 'shop'],
    ['A=${NO:-{"a":{"b":1}}}', '{"a":{"b":1}}'],
    ['A=b\nA=$A$A', 'bb'],
  ];
  for (const [line, value] of values)
    it(`reads ${JSON.stringify(line)}`, () => assert.equal(parse(`SITE=shop\n${line}\n`)['A'], value));

  for (const end of ['\n', '\r\n', '\r'])
    it(`takes the line end ${JSON.stringify(end)}`, () =>
      assert.deepEqual(parse(['# a', 'A=b', '', 'UNSET', 'C="d"', 'SHELL'].join(end)), {
        A: 'b',
        C: 'd',
        SHELL: 'outer',
      }));

  for (const [line, problem] of [
    ['A="secret', /^.env:3: the quote " is not closed$/],
    ['A B=secret', /^.env:3: a variable name cannot contain a space;(?!.*secret)/],
    ['A=secret${', /^.env:3: invalid variable reference;(?!.*secret)/],
    ['A=${B:1}', /^.env:3: invalid variable reference/],
    ['A=${B?fill it in}', /^.env:3: the variable B is not set: fill it in$/],
  ] as const)
    it(`refuses ${line}`, () => assert.throws(() => parse(`X='\n'\n${line}\n`), { message: problem }));

  const service = (keys: string): string => `services: {a: {image: x, ${keys}}}`;
  const many = (count: number, write: (index: number) => string): string =>
    Array.from({ length: count }, (_, index) => write(index)).join('\n');
  const large = `A=${'a'.repeat(1_000_000)}`;
  for (const [what, text, env, problem] of [
    [
      'variables that multiply',
      service(''),
      `A=aa\n${many(60, () => 'A=$A$A')}`,
      /^.env:\d+: .* limit of 8 MiB/,
    ],
    [
      'many uses of a large variable',
      service(`command: ${'$A'.repeat(1_000)}`),
      large,
      /^compose.yaml:1: .* limit of 8 MiB/,
    ],
    [
      'a large file that many services read',
      `services:\n${many(500, (index) => `  s${index}: {image: x, env_file: .env}`)}`,
      large,
      /limit of 8 MiB/,
    ],
    ['a long quoted value', service(''), `A="${'a'.repeat(300_000)}"`, /limit of 256 KiB/],
    [
      'ports that multiply',
      `x-a: &a [${'1:1,'.repeat(300)}]\nservices:\n${many(900, (index) => `  s${index}: {image: x, ports: *a}`)}`,
      '',
      /limit of 8 MiB/,
    ],
    [
      'deep defaults',
      service(''),
      `A=${'${B:-'.repeat(50_000)}${'}'.repeat(50_000)}`,
      /nested more than 32 levels/,
    ],
    [
      'too many services',
      `services:\n${many(1_001, (index) => `  s${index}: {image: x}`)}`,
      '',
      /limit of 1000/,
    ],
    [
      'aliases that multiply',
      `x-0: &a0 a\n${many(30, (index) => `x-${index + 1}: &a${index + 1} [*a${index}, *a${index}]`)}`,
      '',
      /grows too large/,
    ],
  ] as const)
    it(`refuses ${what}`, () => assert.rejects(compose(text, { '.env': env }), { message: problem }));
});
