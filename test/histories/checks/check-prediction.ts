import { instances } from '../../../src/api/generated/resources.ts';
import type { MaintenanceReviewStatus } from '../../../src/api/generated/maintenance-review.ts';
import { keyOf } from '../../../src/api/resource.ts';
import type { Run } from '../history/run.ts';

const answerMs = 1_000;
/** The thresholds of the scene, the wait for the leases, and an election. */
const healedMs = 65_000;
/** Controllers go on working after a command has returned. */
const settleMs = 5_000;

/**
 * Asks `muster explain loss` before a member is lost. Returns a function for the end of the fault, which compares the
 * prediction with what has happened until the next command or fault, since those change the outcome.
 */
export async function predictLoss(run: Run, member: string): Promise<() => void> {
  const { observer, recording } = run;
  const { code, output } = await run.world.muster(
    ['explain', 'loss', member, '-o', 'json'],
    AbortSignal.timeout(answerMs),
  );
  if (code === undefined || code === 1) return () => undefined;
  const { losses } = JSON.parse(output) as { losses: MaintenanceReviewStatus[] };
  const predicted = new Map(losses[0]?.instances?.map((fate) => [fate.name, fate]));
  const startMs = performance.now();
  const isBusy = observer
    .list(instances)
    .some(({ status }) => (status?.claim ?? status?.move ?? status?.standby?.next) !== undefined);
  return () => {
    const others = [
      ...recording.commands,
      ...recording.faults.filter((one) => one.member !== member || one.endMs < Infinity),
    ];
    const endMs = Math.min(
      performance.now(),
      ...others.filter((one) => one.endMs > startMs - settleMs).map((one) => one.startMs),
    );
    if (isBusy || endMs <= startMs) return;
    for (const { atMs, before, after } of observer.listChanges(instances)) {
      const { healed, member: to } = after?.status ?? {};
      if (
        after === undefined ||
        atMs < startMs ||
        atMs > endMs ||
        healed?.epoch === before?.status?.healed?.epoch
      )
        continue;
      const fate = predicted.get(keyOf(after));
      predicted.delete(keyOf(after));
      recording.checkedPredictions += 1;
      if (fate?.to !== to || (fate?.disk ?? healed?.disk) !== healed?.disk)
        run.report(
          3,
          'prediction',
          `${keyOf(after)} was healed on ${to} from ${healed?.disk}, not as in ${JSON.stringify(fate)}`,
        );
    }
    for (const { name, to } of endMs - startMs > healedMs ? predicted.values() : [])
      if (to !== undefined)
        run.report(3, 'prediction', `${name} was predicted to be healed on ${to}, and was not`);
  };
}
