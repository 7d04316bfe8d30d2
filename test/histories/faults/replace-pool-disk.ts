import { globSync, rmSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

import { isRestoreFinished } from '../../../src/api/cluster/backup.ts';
import { isTrue } from '../../../src/api/conditions.ts';
import * as kinds from '../../../src/api/generated/resources.ts';
import { backUp } from '../actions/back-up.ts';
import { checkAvailability, checkRecovery, noteClaims, type Claim } from '../checks/check-claims.ts';
import { defineAction } from '../history/action.ts';
import type { Run } from '../history/run.ts';

/** The thresholds of the scene, the wait for the leases, and the starts. */
const outageSeconds = 100;
/** The conditions and the RestorePoints follow a change within this time. */
const settleMs = 6_000;

/**
 * Notes what Muster says about every instance, loses a host with its pools, recovers as `disaster-recovery.md` says, and compares.
 * The host is that of an instance, or that of its standby copy. Nothing else happens meanwhile.
 */
export const replacePoolDisk = defineAction({
  weight: 0.6,
  closing: 0.4,
  isExclusive: true,
  choose(random, model) {
    const { instance } = model.pickInstance(random) ?? {};
    const backsUp = model.backedUp.length === 0 && random.next() < 0.7;
    if (backsUp) model.backedUp = model.listAll();
    return instance === undefined ? undefined : { instance, isOfCopy: random.next() < 0.4, backsUp };
  },
  async perform({ instance, isOfCopy, backsUp }, run) {
    await run.awaitFaults();
    if (backsUp) await backUp.perform({}, run);
    if (!(await settle(run))) return;
    const { status } = run.observer.get(kinds.instances, instance) ?? {};
    const member = (isOfCopy ? status?.standby?.member : undefined) ?? status?.member;
    const claims = member && (await noteClaims(run, member));
    if (member === undefined || !Array.isArray(claims)) return;
    for (const earlier of listEarlierEvents(run)) run.recording.reached.add(`loss after ${earlier}`);
    await run.command(
      `# ${member} is lost with its pools, and is recovered`,
      undefined,
      async (_signal, command) => {
        run.recording.poolLosses.push(command);
        // The trash was in those pools too.
        run.recording.purges.push(command);
        for (const resource of [kinds.instances, kinds.storageVolumes] as (typeof kinds.instances)[])
          for (const { metadata } of run.observer
            .list(resource)
            .filter((one) => one.status?.member === member))
            run.recording.losses.push({
              resource,
              name: metadata.name,
              command,
              to: { startMs: -Infinity, endMs: Infinity },
            });
        await loseHost(run, member, claims);
        await restoreBackups(run, claims);
        checkRecovery(run, claims);
        return { outcome: 'succeeded', output: '' };
      },
    );
  },
});

async function loseHost(run: Run, member: string, claims: readonly Claim[]): Promise<void> {
  const { observer, world } = run;
  const lose = async (): Promise<void> => {
    await world.powerOff(member);
    for (const lost of globSync(['pools/*', 'records/pools/*'], { cwd: path.join(world.directory, member) }))
      rmSync(path.join(world.directory, member, lost), { recursive: true });
  };
  await run.fault(member, 'the host fails, and its pools get an empty disk', outageSeconds, lose, () => {
    checkAvailability(run, claims);
    return world.start(member);
  });
  await run.waitUntil(() => isTrue(observer.get(kinds.members, member)?.status, 'Online'), 60);
  await settle(run);
}

/** The newest goes first, because a restore never replaces a disk. */
async function restoreBackups(run: Run, claims: readonly Claim[]): Promise<void> {
  const ids = new Set(claims.flatMap(({ fate }) => fate?.backup?.id ?? []));
  for (const id of [...ids].toSorted().toReversed())
    await run.muster(`backup restore ${path.join(run.world.directory, 'backups')} --id ${id}`);
  await settle(run);
}

/** Returns whether the work of earlier commands has ended. A claim holds only while no other command changes its instance. */
async function settle(run: Run): Promise<boolean> {
  const { observer, recording } = run;
  const isIdle = (): boolean =>
    recording.commands.every((one) => one.endMs < Infinity || recording.poolLosses.includes(one)) &&
    [...observer.list(kinds.operations), ...observer.list(kinds.backupRestores)].every(isRestoreFinished) &&
    observer.list(kinds.instanceSets).every(({ status }) => isTrue(status, 'Ready')) &&
    observer
      .list(kinds.instances)
      .every(
        ({ metadata, status }) => (metadata.deletionTimestamp ?? status?.claim ?? status?.move) === undefined,
      );
  await run.waitUntil(isIdle, 60);
  await sleep(settleMs);
  return isIdle();
}

function listEarlierEvents({ observer, recording }: Run): readonly string[] {
  const events = {
    'a replaced pool disk': recording.poolLosses.length > 0,
    'a restored store': recording.disasters.length > 0,
    'a full quota': recording.isQuotaFull,
    'a partial backup': observer.get(kinds.backupSchedules, 'nightly')?.status?.lastRun?.state === 'Partial',
    'a rename': observer
      .listChanges(kinds.instances)
      .some(({ after }) => after?.status?.renamedTo !== undefined),
  };
  return Object.entries(events).flatMap(([name, hasHappened]) => (hasHappened ? name : []));
}
