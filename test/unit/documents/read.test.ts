import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { decodeYaml } from '../../../src/apiserver/schema/decode-yaml.ts';
import { decodeText } from '../../../src/documents/decode-text.ts';
import { MapFieldReader } from '../../../src/documents/fields.ts';
import { parseDocument } from '../../../src/documents/parse-yaml.ts';
import { readBytes, readTextFile } from '../../../src/documents/read-text.ts';
import { toJson, type Schema } from '../../../src/documents/to-json.ts';
import { describeUnknownKey } from '../../../src/documents/unknown-key.ts';

const read = (text: string, schema?: Schema) => toJson(parseDocument(text, 'f.yaml'), schema);

describe('documents/decode-text', () => {
  const refused = [
    ['Latin-1', Buffer.from('a: 1\nb: Gr\u00f6\u00dfe\n', 'latin1'), /^f:2: .*not UTF-8 .*Latin-1/],
    ['UTF-32', Buffer.from('fffe000061000000', 'hex'), /^f: the text is UTF-32/],
    ['half a UTF-16 character', Buffer.from('fffe610062', 'hex'), /^f:1: the text is damaged UTF-16/],
    [
      'UTF-16 appended to UTF-8',
      Buffer.concat([Buffer.from('a: 1\n'), Buffer.from('b: 2', 'utf16le')]),
      /^f:2: .*NUL/,
    ],
  ] as const;
  for (const [what, bytes, message] of refused)
    it(`names the cause for ${what}`, () =>
      assert.throws(() => decodeText(bytes, 'f'), { name: 'UsageError', message }));

  it('keeps line ends and a replacement character that was really written', () => {
    assert.equal(decodeText(Buffer.from('\ufeffa\r\n\ufffd'), 'f'), 'a\r\n\ufffd');
  });
});

describe('documents/read-text', () => {
  it('stops reading an endless input at the limit', async () => {
    let chunks = 0;
    const endless = new Readable({
      read: () => endless.push(Buffer.alloc(1024 * 1024, ++chunks)),
    });
    await assert.rejects(readBytes(endless, 'f'), { message: 'f: it is larger than the limit of 3 MiB' });
    assert(chunks < 8);
  });

  it('reports why a file cannot be read', async () => {
    await assert.rejects(readTextFile('/none/a'), {
      message: '/none/a: cannot read it: no such file or directory',
    });
  });
});

describe('documents/parse-yaml', () => {
  const chain = (count: number, item: (alias: string) => string): string =>
    `a0: &a0 {k: v}\n${Array.from({ length: count }, (_, at) => `a${at + 1}: &a${at + 1} ${item(`*a${at}`)}\n`).join('')}`;
  const refused = [
    ['a tab', 'a:\n\tb: 1', /^f\.yaml:2: invalid YAML: tab/],
    ['an unclosed quote', 'a: 1\nb: "x\nc: 1\nd: 2\n', /^f\.yaml:2: .*not closed/],
    ['a duplicate key', 'a: 1\r\nb: 2\r\n"a": 3', /^f\.yaml:3: duplicate key "a"; it is also on line 1$/],
    ['a second document', 'a: 1\n---\n\ufeffb: 2', /^f\.yaml:3: a second YAML document/],
    ['a placeholder of a template', 'a: {{ b }}', /^f\.yaml:1: a key must be text/],
    ['a tag', 'a:\n  !vault x', /^f\.yaml:2: the YAML tag !vault is not supported/],
    ['a missing anchor', 'a: *b', /^f\.yaml:1: the alias \*b has no anchor/],
    ['an alias inside its anchor', 'a: &a [*a]', /inside its own anchor/],
    ['a merge of text', 'a: {<<: b}', /can merge only maps/],
    ['deep brackets', '['.repeat(100_000), /nested more than 100 levels/],
    ['deep block lists', `${'- '.repeat(100_000)}a`, /nested more than 100 levels/],
    ['depth through aliases', chain(200, (alias) => `[${alias}]`), /nested more than 100 levels/],
    ['growth through aliases', chain(30, (alias) => `[${alias}, ${alias}]`), /grows too large/],
    ['growth through merges', chain(30, (alias) => `{<<: [${alias}, ${alias}]}`), /grows too large/],
    ['a long text repeated', `a: &a ${'x'.repeat(100_000)}\nb: [${'*a, '.repeat(100)}]`, /grows too large/],
    [
      'more than 3 MiB',
      `a: ${'x'.repeat(3 * 1024 * 1024)}`,
      /^f\.yaml: it is larger than the limit of 3 MiB$/,
    ],
  ] as const;
  for (const [what, text, message] of refused)
    it(`refuses ${what}`, () => assert.throws(() => read(text), { name: 'UsageError', message }));

  it('takes a thousand aliases', () => {
    const { value } = read(`a: &a {k: v}\nb: [${'*a, '.repeat(1_000)}]`);
    assert.deepEqual((value as { b: unknown }).b, Array(1_000).fill({ k: 'v' }));
  });

  it('lets own keys win over merged ones, and earlier merges over later ones', () => {
    assert.deepEqual(read('{a: 1, <<: [{a: 2, b: 2}, {b: 3, c: 3}]}').value, { a: 1, b: 2, c: 3 });
  });

  it('accepts unindented continuation lines in quotes and brackets, as Go parsers do', () => {
    assert.deepEqual(read('a:\n  b: "x\ny"\n  c: [\n  1,\n]\n').value, { a: { b: 'x y', c: [1] } });
  });
});

describe('documents/to-json', () => {
  const either = { 'x-kubernetes-int-or-string': true };
  const scalars: [Schema, string, unknown, kubectl?: string][] = [
    [{ type: 'string' }, '0123456789', '0123456789'],
    [{ type: 'string' }, '1.10', '1.10'],
    [{ type: 'string' }, '123456789012345678', '123456789012345678'],
    [{ type: 'boolean' }, 'yes', true],
    [{ type: 'boolean' }, 'maybe', 'maybe'],
    [{ type: 'integer' }, '010', 10, '8'],
    [{ type: 'integer' }, '007', 7],
    [{ type: 'integer' }, '0o10', 8],
    [{ type: 'integer' }, '1_000', 1_000],
    [{ type: 'integer' }, '"1"', '1'],
    [{ type: 'number' }, '.inf', '.inf'],
    [either, '0.5', '0.5'],
    [either, '0100', 100, '64'],
    [either, '123456789012345678', '123456789012345678'],
    [{}, 'on', 'on', 'true'],
    [{}, '2026-01-02', '2026-01-02'],
  ];
  for (const [schema, text, wanted, kubectl] of scalars) {
    it(`reads ${text} for ${JSON.stringify(schema)}`, () => {
      const { value, warnings } = read(`\nv: ${text}`, { properties: { v: schema } });
      assert.deepEqual(value, { v: wanted });
      const warned = warnings.map(({ line, problem }) => [line, /kubectl reads (\w+)/.exec(problem)?.[1]]);
      assert.deepEqual(warned, kubectl === undefined ? [] : [[2, kubectl]]);
    });
  }

  it('sends a large integer digit for digit', () => {
    assert.equal(JSON.stringify(read('123456789012345678', { type: 'integer' }).value), '123456789012345678');
  });

  it('keeps keys as typed, and warns where kubectl does not', () => {
    const { value, warnings } = read('{1.10: a, on: b, "no": c, 80: d, __proto__: e}');
    assert.equal(JSON.stringify(value), '{"80":"d","1.10":"a","on":"b","no":"c","__proto__":"e"}');
    assert.deepEqual(
      warnings.map(({ problem }) => problem),
      ['kubectl reads the key 1.10 as "1.1"; quote it', 'kubectl reads the key on as "true"; quote it'],
    );
  });

  it('leaves out an empty field, and keeps an empty entry of a map', () => {
    const map = { type: 'object', additionalProperties: { type: 'string' } };
    const schema = { type: 'object', properties: { a: { type: 'string' }, b: map, c: map } };
    assert.deepEqual(read('a:\nb: ~\nc: {k: }', schema).value, { c: { k: '' } });
  });

  it('names an unknown key with its line and the nearest known one', () => {
    const item = { type: 'object', properties: { memory: {}, cpuPriority: {} } };
    const { unknownKeys } = read('- memroy: 1\n- cpu_priorty:\n  zzz: 1', { items: item });
    assert.deepEqual(
      unknownKeys.map(({ line, problem }) => `${line} ${problem}`),
      [
        '1 unknown key "memroy" in [0]; did you mean "memory"?',
        '2 unknown key "cpu_priorty" in [1]; did you mean "cpuPriority"?',
        '3 unknown key "zzz" in [1]; valid keys: cpuPriority, memory',
      ],
    );
  });
});

describe('documents/fields', () => {
  const open = (text: string): MapFieldReader => new MapFieldReader(parseDocument(text, 'f.yaml'));

  it('returns strings as typed, and parses yes as true', () => {
    const fields = open('a: {id: 0123, v: 1.10, e: }\nb: yes\nc: [010]\nd:');
    const found = [fields.textMap('a'), fields.flag('b'), fields.textList('c'), fields.list('d')];
    assert.deepEqual(found, [{ id: '0123', v: '1.10', e: '' }, true, ['010'], []]);
    fields.finish();
  });

  it('refuses an unexpected key, even without a value', () => {
    const fields = open('a:\n  enabeld:\n').map('a');
    fields.flag('enabled');
    assert.throws(() => fields.finish(), {
      message: 'f.yaml:2: unknown key "enabeld" in a; did you mean "enabled"?',
    });
  });

  it('names the line of a value of the wrong shape', () => {
    assert.throws(() => open('a: 1\nb: [1]').text('b'), { message: 'f.yaml:2: b must be a string' });
    assert.throws(() => open('a:\n- x').list('a'), { message: 'f.yaml:2: a[0] must be a map' });
  });
});

describe('documents: a no-break space', () => {
  for (const [text, line] of [
    ['a:\u00a0b\nc: d\n', 1],
    ['a: b\nc:\u00a0d\ne: f\n', 2],
    ['a:\n  b:\u00a0\n    c: d\n', 2],
    ['a:\n  - b\n  -\u00a0c\nd: e\n', 3],
  ] as const)
    it(`is named with its line in ${JSON.stringify(text)}`, () => {
      assert.throws(() => read(text), { message: new RegExp(`^f.yaml:${line}: .*no-break space`) });
      assert.throws(() => decodeYaml(text), { message: new RegExp(`line ${line}: .*no-break space`) });
    });

  it('is named in the key that it indents', () => {
    assert.match(describeUnknownKey('\u00a0\u00a0image', '', ['image']), /no-break space/);
  });

  it('is text inside a value, and is not blamed for another error', () => {
    assert.deepEqual(read('a: 5\u00a0km').value, { a: '5\u00a0km' });
    assert.throws(() => read('a: 5\u00a0km\nb: [\n'), /is not closed/);
  });
});
