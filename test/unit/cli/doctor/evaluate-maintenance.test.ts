import assert from 'node:assert/strict';
import type { BackupScheduleSpec } from '../../../../src/api/generated/backup-schedule.ts';
import { musterApiVersion as apiVersion } from '../../../../src/api/meta.ts';
import { evaluateBackups } from '../../../../src/cli/doctor/evaluate-maintenance.ts';
import { exitCodeOf, formatFindings } from '../../../../src/cli/doctor/finding.ts';

describe("cli/doctor: a schedule's key", () => {
  const evaluateSchedule = (choice: Partial<BackupScheduleSpec>) => {
    const spec = { to: '/backups', schedule: '@daily', ...choice };
    return evaluateBackups([{ apiVersion, kind: 'BackupSchedule', metadata: { name: 'nightly' }, spec }], 0);
  };

  it('is a problem while its owner has not chosen', () => {
    const findings = evaluateSchedule({});
    assert.match(formatFindings(findings), /has no key, so anyone[^]*muster backup set nightly --key-file/);
    assert.notEqual(exitCodeOf(findings), 0);
  });

  it('is no problem after either choice', () => {
    for (const choice of [{ keySecretName: 'key' }, { encryption: 'None' }] as const)
      assert.equal(exitCodeOf(evaluateSchedule(choice)), 0);
  });
});
