import assert from 'node:assert/strict';

import type { KubernetesObject } from '../../../src/api/meta.ts';
import { groupRows, Heading, selectObjects, type Field } from '../../../web/model/rows.ts';

interface Thing extends KubernetesObject {
  readonly member: string;
  readonly size?: number;
}

const head = { apiVersion: 'example.org/v1', kind: 'Thing' };
const stalled = { status: { conditions: [{ type: 'Stalled', status: 'True', message: 'no' }] } };
const things: readonly Thing[] = [
  { ...head, metadata: { name: 'web-10', labels: { app: 'shop' } }, member: 'n1', size: 9 },
  { ...head, metadata: { name: 'web-2', labels: { app: 'blog' } }, member: 'n10', size: 10 },
  { ...head, metadata: { name: 'db' }, member: 'n1, fd42::1', ...stalled },
];
const fields: readonly Field<Thing>[] = [
  { key: 'name', text: ({ metadata }) => metadata.name },
  { key: 'member', text: ({ member }) => member },
  { key: 'size', text: () => '', number: ({ size }) => size },
];

describe('web/model/rows', () => {
  const cases = [
    { filter: 'WEB', want: 'web-10 web-2' },
    { filter: 'member:n1', want: 'web-10 db' },
    { filter: 'member:n1* -db', want: 'web-10 web-2' },
    { filter: 'member:', want: 'web-10 web-2 db' },
    { filter: 'name:db,web-2', want: 'web-2 db' },
    { filter: 'fd42::1', want: 'db' },
    { filter: 'label:app -label:app=blog', want: 'web-10' },
    { filter: 'label:constructor', want: '' },
    { filter: 'is:problem', want: 'db' },
    { sort: 'name', want: 'db web-2 web-10' },
    { sort: '-size', want: 'web-2 web-10 db' },
    { sort: 'nonsense', want: 'web-10 web-2 db' },
  ];
  for (const { filter = '', sort = '', want } of cases) {
    it(`filter "${filter}", sort "${sort}"`, () => {
      assert.equal(
        selectObjects(things, fields, { filter, sort })
          .map(({ metadata }) => metadata.name)
          .join(' '),
        want,
      );
    });
  }

  it('groups by a label, with those that lack it last', () => {
    const rows = groupRows(things, fields, 'label:app');
    const words = rows.map((row) => (row instanceof Heading ? `[${row.title}]` : row.metadata.name));
    assert.equal(words.join(' '), '[blog] web-2 [shop] web-10 [no app] db');
  });
});
