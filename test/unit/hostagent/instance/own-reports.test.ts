import assert from 'node:assert/strict';
import type { Instance } from '../../../../src/api/generated/instance.ts';
import { OwnStatusWriteFilter } from '../../../../src/hostagent/instance/status/own-status-write-filter.ts';
import { buildInstance } from '../../../support/build-objects.ts';

describe('hostagent/instance/status/own-status-write-filter', () => {
  const key = 'default/web';
  const sent = buildInstance('web', { resourceVersion: '1', status: { state: 'Stopped', pid: undefined } });
  const back = buildInstance('web', { resourceVersion: '2', status: { state: 'Stopped' } });
  const deleted = { ...back.metadata, deletionTimestamp: '2026-01-01T00:00:00Z' };
  const cases: readonly (readonly [string, Instance, boolean])[] = [
    ['the report itself is no news', back, false],
    ['a status from somebody else is', { ...back, status: { state: 'Unknown' } }, true],
    ['a wish that comes with the report is', { ...back, spec: { ...back.spec, frozen: true } }, true],
    ['a deletion that comes with the report is', { ...back, metadata: deleted }, true],
  ];
  for (const [name, after, want] of cases) {
    it(name, () => {
      const reports = new OwnStatusWriteFilter();
      reports.expect(sent);
      assert.equal(reports.isNews({ key, after }), want);
    });
  }

  it('ignores the deletion that this host has completed, but not a new instance of that name', () => {
    const reports = new OwnStatusWriteFilter();
    reports.expectGone(sent);
    assert.equal(reports.isNews({ key, before: sent }), false);
    reports.expectGone(sent);
    assert.equal(reports.isNews({ key, before: sent, after: back }), true);
  });

  it('requeues if a reconcile began before its own status write arrived', () => {
    const reports = new OwnStatusWriteFilter();
    reports.expect(sent);
    reports.forget(key);
    assert.equal(reports.isNews({ key, after: back }), true);
  });
});
