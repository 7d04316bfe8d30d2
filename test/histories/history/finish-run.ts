import { setTimeout as sleep } from 'node:timers/promises';

import * as kinds from '../../../src/api/generated/resources.ts';
import { nameDiskOf } from '../../../src/api/storage/disk-names.ts';
import { grant } from '../actions/grant.ts';
import { checkCaptures } from '../checks/check-captures.ts';
import { checkCauses } from '../checks/check-causes.ts';
import { checkLeftovers } from '../checks/check-leftovers.ts';
import { checkManifests } from '../checks/check-manifests.ts';
import { runEdit } from '../declared/run-edit.ts';
import { listPoolEntries, readRecords, readAllRecords } from '../record/read-pools.ts';
import type { Run } from './run.ts';

/** Ends the faults, and checks the cluster at rest: as it is, and after an operator has put all members back. */
export async function finishRun(run: Run, steps: Promise<unknown>): Promise<void> {
  const { recording, observer, world } = run;
  await run.endFaults();
  run.say('# the faults have ended');
  if (await converge(run, false)) {
    // What still waits is blocked by something that only the operator can change, such as a budget.
    run.killCommands();
    await steps;
    await run.accessDisks(false);
    await checkManifests(run, 'all');
    await run.manifests?.applyAll();
    await repair(run);
    await run.manifests?.applyAll();
  }
  const isAtRest = recording.violations.length === 0 && (await converge(run, true));
  run.killCommands();
  for (const message of checkCaptures(world, recording.backups)) run.report(8, 'torn copy', message);
  if (!isAtRest) return;
  await checkManifests(run, 'all');
  await run.accessDisks(false);
  readInPools(run);
  recording.remaining = readAllRecords(world);
  const isCopying = (): boolean =>
    observer.list(kinds.snapshots).some(({ metadata }) => metadata.name.includes('.standby-'));
  for (let left = 600; left > 0 && isCopying(); left -= 1) await sleep(100);
  const hosts = {
    entries: listPoolEntries(world),
    defined: await world.listDefined(),
    hasLostCluster: recording.disasters.length > 0,
  };
  for (const { rule, message } of checkLeftovers(observer, hosts)) run.report(7, rule, message);
}

/** Reads the disks in their pools too, because no guest reads a volume that it has not mounted. */
function readInPools({ world, observer, recording }: Run): void {
  const entries = listPoolEntries(world);
  const nowMs = performance.now();
  for (const { kind, metadata, status } of [
    ...observer.list(kinds.instances),
    ...observer.list(kinds.storageVolumes),
  ]) {
    const [own, ...others] = entries.filter(
      ({ member, name }) =>
        name === nameDiskOf({ apiVersion: '', kind, metadata }) &&
        [status?.member, 'shared'].includes(member),
    );
    if (own === undefined || others.length > 0) continue;
    const where = `the disk of ${kind} ${metadata.name}`;
    recording.accesses.push({
      uid: metadata.uid ?? '',
      where,
      written: undefined,
      found: new Set(readRecords(own)),
      startMs: nowMs,
      endMs: nowMs,
    });
  }
}

async function repair(run: Run): Promise<void> {
  const { observer } = run;
  if (observer.list(kinds.instances).some(({ spec }) => spec.devices?.['granted'] !== undefined))
    await grant.perform({ instance: undefined, isGranted: true }, run);
  for (const { metadata, spec } of observer.list(kinds.members))
    if (spec.evacuated === true)
      await runEdit(run, `cluster restore ${metadata.name} --yes --no-wait --ignore-budgets`, {
        resource: kinds.members,
        name: metadata.name,
        patch: { spec: { evacuated: false, evacuation: { ignoreBudgets: true } } },
      });
  for (const { metadata, spec } of observer.list(kinds.instances))
    if (spec.running === false)
      await runEdit(run, `start ${metadata.name} --no-wait`, {
        resource: kinds.instances,
        name: metadata.name,
        patch: { spec: { running: true } },
      });
  for (const { metadata, status } of observer.list(kinds.members))
    for (const { id } of [...(status?.strays ?? []), ...(status?.strayVolumes ?? [])])
      await run.muster(`stray discard ${id} --member ${metadata.name} --yes`);
  if (run.recording.unfinishedRestore !== undefined) await run.muster(run.recording.unfinishedRestore);
}

/** Waits until nothing is written, and all that is not Ready names a true cause. Reports it if that takes too long. */
async function converge(run: Run, isRepaired: boolean): Promise<boolean> {
  const { world, observer } = run;
  const { convergeMs, quietMs } = world.bounds;
  const startMs = performance.now();
  for (;;) {
    await sleep(1_000);
    const nowMs = performance.now();
    const { lastWrite } = observer;
    const isQuiet = nowMs - Math.max(startMs, lastWrite.atMs) >= quietMs;
    const isLate = nowMs - startMs > convergeMs;
    if (!isQuiet && !isLate) continue;
    const problems = checkCauses(observer, {
      guests: await world.listGuests(),
      entries: listPoolEntries(world),
      isRepaired,
      hasLostCluster: run.recording.disasters.length > 0,
      hasLostPool: run.recording.poolLosses.length > 0,
      awaitsRestore: !isRepaired && run.recording.unfinishedRestore !== undefined,
    });
    if (isQuiet && problems.length === 0) return true;
    if (!isLate) continue;
    for (const { rule, message } of problems) run.report(3, rule, message);
    if (problems.length > 0) return false;
    run.report(3, 'restless', `the cluster does not stop writing, last to ${lastWrite.key}`);
    return false;
  }
}
