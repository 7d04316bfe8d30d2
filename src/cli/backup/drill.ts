import { randomBytes } from 'node:crypto';
import type { BackupSchedule } from '../../api/generated/backup-schedule.ts';
import { backupSchedules } from '../../api/generated/resources.ts';
import { sanitizeLine } from '../../base/sanitize-line.ts';
import { watchUntil } from '../../runtime/watch-until.ts';
import type { ClusterConnection } from '../shared/cluster-connection.ts';
import type { WaitFlags } from '../program/flags.ts';
import { noteOnInterrupt } from '../shared/interrupt-note.ts';
import { openProgressLine } from '../shared/progress-line.ts';
import { getSchedule, createOnlineCheck } from './schedules.ts';

type LastDrill = NonNullable<NonNullable<NonNullable<BackupSchedule['status']>['drill']>['lastRun']>;

/** Requests a drill and follows it. The drill runs in the cluster, and continues if this program ends. */
export async function runDrill(
  connection: ClusterConnection,
  name: string,
  { wait }: WaitFlags,
): Promise<void> {
  const { clusterApi, signal } = connection;
  await getSchedule(connection, name);
  const patch = { spec: { drill: { run: randomBytes(6).toString('hex') } } };
  const patched = await clusterApi.mergePatch(backupSchedules, { name }, patch, {}, signal);
  // The API of an earlier release silently drops `spec.drill`.
  if (patched.spec.drill === undefined)
    throw new Error('this cluster does not support drills; upgrade all members first');
  if (wait === false) return;
  using _ = noteOnInterrupt(
    'the drill continues in the cluster; only deleting the schedule cancels it, which keeps its backups',
  );
  using line = openProgressLine();
  const requireOnline = createOnlineCheck(connection, 'drill');
  const finished = await watchUntil(connection, backupSchedules, { name }, async (seen) => {
    const { spec, status } = seen ?? (await getSchedule(connection, name));
    const { request, running, lastRun } = status?.drill ?? {};
    if (spec.drill?.run === undefined) throw new Error(`the request was removed from schedule ${name}`);
    if (request === spec.drill.run && running === undefined && lastRun !== undefined) return lastRun;
    await requireOnline(spec.member);
    line.show(
      running?.message ??
        (status?.running === undefined ? 'starting' : `waiting for backup ${status.running.id}`),
    );
    return undefined;
  });
  line.clear();
  printResult(finished);
}

function printResult({ state, message, instances = [] }: LastDrill): void {
  for (const one of instances)
    console.log(
      sanitizeLine(
        `${one.namespace}/${one.name} ${one.passed ? 'passed' : 'failed'} in ${one.durationSeconds} s: ${one.message}`,
      ),
    );
  if (state !== 'Passed')
    throw new Error(`the drill ${state === 'Failed' ? 'failed' : 'was skipped'}: ${message}`);
  console.log(message);
}
