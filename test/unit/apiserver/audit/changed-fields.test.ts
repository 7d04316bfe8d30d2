import assert from 'node:assert/strict';
import { listWrittenFields } from '../../../../src/apiserver/audit/changed-fields.ts';

describe('apiserver/audit/changed-fields', () => {
  const build = (memory: string, record: string, state: string) => ({
    metadata: { annotations: { 'kubectl.kubernetes.io/last-applied-configuration': record } },
    spec: { memory },
    status: { state },
  });

  it('omits fields that change only as a side effect of a spec change', () => {
    assert.deepEqual(listWrittenFields(build('1', 'a', 'x'), build('2', 'b', 'y'), undefined), [
      'spec.memory',
    ]);
  });

  it('lists status fields and the last-applied annotation if nothing else has changed', () => {
    assert.deepEqual(listWrittenFields(build('1', 'a', 'x'), build('1', 'a', 'y'), 'status'), [
      'status.state',
    ]);
    assert.match(
      listWrittenFields(build('1', 'a', 'x'), build('1', 'b', 'x'), undefined).join(),
      /last-applied/,
    );
  });
});
