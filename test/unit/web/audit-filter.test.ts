import assert from 'node:assert/strict';

import { readAuditFilter } from '../../../web/model/audit-filter.ts';
import { formatQuery } from '../../../web/model/links.ts';

function read(typed: Record<string, string>, namespace?: string) {
  const { scope, filter } = readAuditFilter((key) => typed[key] ?? '', namespace);
  return [scope, formatQuery(filter)];
}

describe('the filters of the audit page', () => {
  it('accept a name in the format that the rows display', () => {
    assert.deepEqual(read({ name: 'shop/db' }), ['shop', 'name=db']);
    assert.deepEqual(read({ name: 'db' }, 'team'), ['team', 'name=db']);
  });

  it('take several verbs, in any case', () => {
    assert.deepEqual(read({ verb: 'CREATE, patch' }), [undefined, 'verb=create&verb=patch']);
  });
});
