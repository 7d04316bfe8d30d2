import assert from 'node:assert/strict';
import type { BackupScheduleSpec } from '../../../../src/api/generated/backup-schedule.ts';
import type { Cluster } from '../../../../src/api/generated/cluster.ts';
import { musterApiVersion as apiVersion } from '../../../../src/api/meta.ts';
import { evaluateBackups, evaluateTrash } from '../../../../src/cli/doctor/evaluate-maintenance.ts';
import { exitCodeOf, formatFindings } from '../../../../src/cli/doctor/finding.ts';

const evaluate = (featureLevel: number, spec: Cluster['spec']) =>
  evaluateTrash({
    apiVersion,
    kind: 'Cluster',
    metadata: { name: 'cluster' },
    spec,
    status: { featureLevel },
  });

describe('cli/doctor: the trash', () => {
  it('is suggested to an upgraded cluster, without changing the exit code', () => {
    const findings = evaluate(5, {});
    assert.match(formatFindings(findings), /it is off[^]*kubectl patch cluster .*"retentionHours":24/);
    assert.equal(exitCodeOf(findings), 0);
  });

  it('is not suggested once it is set or turned off', () => {
    const set = [0, 24].map((retentionHours) => evaluate(5, { trash: { retentionHours } }));
    assert.deepEqual(set, [[], []]);
  });
});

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
