import assert from 'node:assert/strict';
import type { BackupRestore } from '../../../src/api/generated/backup-restore.ts';
import type { Operation } from '../../../src/api/generated/operation.ts';
import { planBackupRestore } from '../../../src/operations/plan-backup-restore.ts';

const apiVersion = 'muster.dev/v1alpha1';
const now = '2026-01-01T00:10:00Z';
const cancelled = {
  outcome: { phase: 'Cancelled', reason: 'Cancelled', message: '' },
  finishedAt: now,
} as const;

function buildRestore(
  phase: 'Failed' | 'Running' | 'Succeeded',
  reason = 'Running',
  isDeleted = false,
): BackupRestore {
  const conditions = [
    { type: 'Ready', status: 'False' as const, reason, message: 'its own text', lastTransitionTime: now },
  ];
  const metadata = { name: 'operation-u', ...(isDeleted && { deletionTimestamp: now }) };
  return {
    apiVersion,
    kind: 'BackupRestore',
    metadata,
    spec: { backup: 'one' },
    status: { phase, conditions },
  };
}

function plan(
  restore: BackupRestore | undefined,
  status: Operation['status'] = {},
  spec = {},
  laterMs = 0,
): string {
  const operation: Operation = {
    apiVersion,
    kind: 'Operation',
    status: { applied: true, ...status },
    metadata: { name: 'op', namespace: 'blue', uid: 'u', creationTimestamp: '2026-01-01T00:00:00Z' },
    spec: { action: 'RestoreBackup', of: { kind: 'Instance', name: 'web' }, restorePoint: 'one', ...spec },
  };
  const step = planBackupRestore({ operation, point: undefined, restore, nowMs: Date.parse(now) + laterMs });
  return step !== undefined && 'message' in step
    ? `${step.kind}: ${step.message}`
    : (step?.kind ?? 'nothing');
}

describe('operations: RestoreBackup', () => {
  const running = buildRestore('Running');
  const undoing = buildRestore('Running', 'Undoing', true);
  const cases: readonly (readonly [string, Parameters<typeof plan>, RegExp])[] = [
    ['hides the message of a running restore', [running], /^wait: restoring$/],
    ['passes on a refusal', [buildRestore('Failed', 'Refused')], /^end: its own text$/],
    [
      'hides any other cause',
      [buildRestore('Failed', 'ItemsFailed')],
      /^end: the restore failed; .* operation-u$/,
    ],
    ['fails if the point is gone', [undefined, { applied: false }], /^end: restore point one was deleted/],
    ['does not repeat a restore that was deleted', [undefined], /^end: an administrator cancelled/],
    ['can be cancelled', [running, {}, { cancel: true }], /^end: it was cancelled/],
    ['times out', [running, {}, { timeoutSeconds: 60 }], /^end: timed out/],
    ['deletes its restore once it has ended', [running, cancelled], /^delete$/],
    ['waits until that is undone', [undoing, cancelled], /^wait: undoing/],
    ['does not wait for ever', [undoing, cancelled, {}, 61_000], /^nothing$/],
    ['resumes if the restore succeeded first', [buildRestore('Succeeded'), cancelled], /^resume$/],
  ];
  for (const [name, given, want] of cases) it(name, () => assert.match(plan(...given), want));
});
