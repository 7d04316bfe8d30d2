import assert from 'node:assert/strict';
import { backupSchedules } from '../../../../src/api/generated/resources.ts';
import { musterGroup } from '../../../../src/api/meta.ts';
import { admitBackupSchedule } from '../../../../src/apiserver/admission/backup-schedule.ts';
import { prefixOf } from '../../../../src/apiserver/registry/storage-key.ts';

const kind = { served: { ...backupSchedules, group: musterGroup }, prefix: prefixOf(backupSchedules) };
const deps = { authorizer: { decide: () => ({ isAllowed: true }) }, clock: { now: () => 0 } };
const key = { keySecretName: 'key' };
const none = { encryption: 'None' };

function admit(before: object | undefined, after: object) {
  const build = (spec: object) => ({ metadata: { name: 'nightly' }, spec: { to: '/backups', ...spec } });
  const request = { kind, place: { name: 'nightly' }, stored: before && build(before), object: build(after) };
  return admitBackupSchedule({ ...request, user: { name: 'ann', groups: [] } }, deps);
}

describe("admission of a BackupSchedule's encryption", () => {
  for (const [name, before, after] of [
    ['a new schedule without a choice', undefined, {}],
    ['the removal of the key', key, {}],
    ['the removal of the choice', none, {}],
    ['a new destination for a stored schedule without a choice', {}, { to: '/elsewhere' }],
  ] as const)
    it(`refuses ${name}`, () =>
      assert.throws(() => admit(before, after), /spec\.keySecretName: Required.*spec\.encryption to None/));

  for (const [name, before, after] of [
    ['a new schedule with a key', undefined, key],
    ['a new schedule that declines a key', undefined, none],
    ['the unchanged manifest of a stored schedule without a choice', {}, {}],
    ['a run of such a schedule', {}, { run: 'now' }],
    ['another key', key, { keySecretName: 'other' }],
  ] as const)
    it(`accepts ${name} as it is`, () => assert.equal(admit(before, after), undefined));

  it('records when a schedule gets its key', () => {
    for (const before of [{}, none])
      assert.deepEqual(admit(before, key)?.object?.['status'], { unencryptedUntil: '1970-01-01T00:00:00Z' });
  });
});
