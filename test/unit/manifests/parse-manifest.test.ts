import assert from 'node:assert/strict';
import { formatDiagnostic } from '../../../src/documents/document-error.ts';
import { planDirectory } from '../../../src/manifests/plan-directory.ts';
import { readManifestFiles } from '../../support/read-manifest.ts';

const object = (name: string): string => `apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: ${name}\n`;

function read(content: Buffer | string, others: Record<string, string> = {}) {
  const files = readManifestFiles({ 'a.yaml': content, ...others });
  const { apply, problems, warnings } = planDirectory(files, new Map(), (one) => one);
  return {
    objects: apply.map((one) => one.object as unknown as Record<string, unknown>),
    places: apply.map((one) => `${one.object.metadata.name}:${one.line}`),
    problems: problems.map(formatDiagnostic),
    warnings: warnings.map(formatDiagnostic),
  };
}

describe('manifests/parse-manifest', () => {
  it('reads every document and where it begins', () => {
    const text = `# a comment\n${object('a')}---\n\n${object('b')}---\n# nothing\n---\n${object('c')}`;
    assert.deepEqual(read(text).places, ['a:2', 'b:8', 'c:15']);
  });

  it('takes the items of a List, of a typed list, and JSON', () => {
    const item = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'a' } };
    assert.deepEqual(read(JSON.stringify({ apiVersion: 'v1', kind: 'List', items: [item] })).objects, [item]);
    assert.deepEqual(read('apiVersion: v1\nkind: ConfigMapList\nitems:\n- metadata: {name: a}').objects, [
      item,
    ]);
    assert.deepEqual(read('{apiVersion: a/v1, kind: AllowList, metadata: {name: x}, items: [1]}').places, [
      'x:1',
    ]);
  });

  it('expands YAML aliases into copies', () => {
    const [found] = read(`${object('a')}data: &d {x: '1'}\nbinaryData: *d\n`).objects;
    assert.deepEqual(found?.['data'], found?.['binaryData']);
    assert.notEqual(found?.['data'], found?.['binaryData']);
  });

  it("reads scalars and empty values by the kind's schema", () => {
    const spec = 'description:\n  config: {user.v: 1.10}\n  security: {nesting: no}\n  boot: {priority: 010}';
    const { objects, warnings } = read(
      `apiVersion: muster.dev/v1alpha1\nkind: Profile\nmetadata: {name: 7}\nspec:\n  ${spec}`,
    );
    assert.deepEqual(
      [objects[0]?.['metadata'], objects[0]?.['spec']],
      [{ name: '7' }, { config: { 'user.v': '1.10' }, security: { nesting: false }, boot: { priority: 10 } }],
    );
    assert.match(
      warnings.join(),
      /^a\.yaml:8: spec\.boot\.priority: 010 is read as 10, but kubectl reads 8;[^,]*$/,
    );
  });

  const bomb = Array.from({ length: 12 }, (_, level) => {
    const items = Array.from({ length: 10 }, () => (level === 0 ? 'x' : `*a${level - 1}`));
    return `a${level}: &a${level} [${items.join(', ')}]\n`;
  }).join('');
  const broken = [
    ['a tab for indentation', `${object('a')}data:\n\tx: 1\n`, /:6: invalid YAML/],
    [
      'a second document without a kind',
      `${object('a')}---\napiVersion: v1\nmetadata: {name: x}\n`,
      /:6: kind is missing/,
    ],
    ['aliases that stand for billions', `${object('a')}${bomb}`, /:10: it grows too large/],
    [
      'a million empty mappings',
      `${object('a')}data: &a [${'{},'.repeat(10_000)}]\nmore: [${'*a,'.repeat(100)}]\n`,
      /:6: it grows/,
    ],
    ['an alias within its own anchor', `${object('a')}data: &a [*a]\n`, /:5: the alias/],
    ['a text', 'hello\n', /:1: a manifest must be a mapping/],
    [
      'a namespace that is a list',
      `${object('a')}  namespace: [a]\n`,
      /:5: metadata\.namespace must be a string/,
    ],
    [
      'a misspelled required key',
      'kind: X\napiversion: v1\n',
      /:2: unknown key "apiversion"; did you mean "apiVersion"\?/,
    ],
    [
      'a List whose items are misspelled',
      'kind: List\nitmes: []\n',
      /:2: unknown key "itmes"; did you mean "items"\?/,
    ],
    [
      'Latin-1 in a value',
      Buffer.from(`${object('a')}data: {a: \u00e4}`, 'latin1'),
      /:5: the text is not UTF-8/,
    ],
  ] as const;
  for (const [name, content, message] of broken) {
    it(`names the line of ${name}, and reads the other files`, () => {
      const { problems, places } = read(content, { 'b.yaml': object('b') });
      assert.match(problems.join(), message);
      assert.deepEqual(places, ['b:1']);
    });
  }

  it('warns of manifest content that earlier releases silently ignored', () => {
    const files = { 'b.yaml': 'kind: List\nitems: []\nmetdata: {}', 'c.YAML': object('c') };
    const content = Buffer.from(`# Gr\u00fc\u00dfe\n${object('a')}status: {x: 1}\n`, 'latin1');
    const { places, problems, warnings } = read(content, files);
    assert.deepEqual([places, problems], [['a:2'], []]);
    assert.deepEqual(warnings, [
      'a.yaml:1: the text is not UTF-8 (probably Latin-1 or Windows-1252); save the file as UTF-8',
      'b.yaml:3: unknown key "metdata"; did you mean "metadata"?',
      'c.YAML: the file is not read, because its extension is not in lower case; kubectl skips it too',
    ]);
  });

  it('neither applies nor prunes the objects of a file with an unknown key in metadata', () => {
    const files = readManifestFiles({ 'a.yaml': `${object('a')}  namspace: shop\n  lables: {a: b}\n` });
    const before = new Map([
      ['a.yaml', [{ apiVersion: 'v1', kind: 'ConfigMap', namespace: 'shop', name: 'a' }]],
    ]);
    const { apply, prune, problems, inventory } = planDirectory(files, before, (one) => one);
    assert.deepEqual([apply, prune, inventory], [[], [], before]);
    assert.deepEqual(problems.map(formatDiagnostic), [
      'a.yaml:5: ConfigMap a: unknown key "namspace" in metadata; did you mean "namespace"?',
      'a.yaml:6: ConfigMap a: unknown key "lables" in metadata; did you mean "labels"?',
    ]);
  });

  it('finds nothing in an empty file', () => {
    const nothing = { objects: [], places: [], problems: [], warnings: [] };
    assert.deepEqual([read(''), read('# only a comment\n')], [nothing, nothing]);
  });
});
