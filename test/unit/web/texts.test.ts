import assert from 'node:assert/strict';

import { instances } from '../../../src/api/generated/resources.ts';
import { allows } from '../../../web/model/rules.ts';
import { buildBlank, parseFieldPath } from '../../../web/model/schema.ts';
import { toVisibleText } from '../../../web/model/visible-text.ts';
import { formatCommand, spellOut } from '../../../web/model/words.ts';
import { findLine, listLinePaths } from '../../../web/model/yaml-place.ts';

describe('web/model/visible-text', () => {
  it('escapes control characters and truncates long text, idempotently', () => {
    assert.equal(toVisibleText('a\u001b[2J\u202e\n\tä'), 'a\\u001b[2J\\u202e\n\tä');
    const long = toVisibleText('\0'.repeat(1_000_000));
    assert.deepEqual([long.length, toVisibleText(long)], [10_000, long]);
  });
});

describe('web/model/words', () => {
  it('spells out the names of fields and kinds', () => {
    assert.deepEqual(['cpuSet', 'NetworkACL', 'ipv4Address', 'StoragePool'].map(spellOut), [
      'CPU set',
      'Network ACL',
      'IPv4 address',
      'Storage pool',
    ]);
  });

  it('quotes what a shell would act on', () => {
    assert.equal(formatCommand(['muster', 'a=b', "$(x) '", '']), `muster a=b '$(x) '\\''' ''`);
  });
});

describe('web/model/schema', () => {
  it('builds the minimal object that a schema requires', () => {
    const properties = { type: { enum: ['a', 'b'] }, size: { type: 'integer' }, note: { type: 'string' } };
    assert.deepEqual(buildBlank({ type: 'object', required: ['type', 'size'], properties }), {
      type: 'a',
      size: 0,
    });
  });
});

describe('web/model/yaml-place', () => {
  const lines = [
    'spec:',
    '  rules:',
    '  - port: 1',
    '',
    '    to: x',
    '  - port: 2',
    '  labels:',
    '    a.b/c: d',
    '    ',
  ];
  const cases = {
    'spec.rules[0].to': 4,
    'spec.rules[1].port': 5,
    'spec.labels[a.b/c]': 7,
    'spec.labels.absent': 6,
    other: 0,
  };
  for (const [field, want] of Object.entries(cases))
    it(`finds ${field}`, () => assert.equal(findLine(listLinePaths(lines), parseFieldPath(field)), want));

  it('finds the field to which an empty line belongs', () => {
    assert.deepEqual(listLinePaths(lines).at(-1), ['spec', 'labels']);
  });
});

describe('web/model/rules', () => {
  const rule = { verbs: ['create'], apiGroups: ['muster.dev'], resources: ['instances/exec'] };
  const cases = [
    { name: 'the very right', rule, want: true },
    { name: 'stars', rule: { verbs: ['*'], apiGroups: ['*'], resources: ['*/exec'] }, want: true },
    { name: 'the kind without its subresource', rule: { ...rule, resources: ['instances'] }, want: false },
    { name: 'another group', rule: { ...rule, apiGroups: [''] }, want: false },
    { name: 'another name', rule: { ...rule, resourceNames: ['db'] }, want: false },
  ];
  for (const { name, rule: given, want } of cases)
    it(name, () =>
      assert.equal(
        allows([given], { verb: 'create', resource: instances, subresource: 'exec', name: 'web' }),
        want,
      ),
    );
});
