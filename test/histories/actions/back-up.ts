import path from 'node:path';

import { backupSchedules } from '../../../src/api/generated/resources.ts';
import { defineAction } from '../history/action.ts';

export const backUp = defineAction({
  // It costs as much as twenty other commands.
  weight: 0.6,
  choose(_random, model) {
    model.backedUp = model.listAll();
    return {};
  },
  async perform(_args, run) {
    const { endMs } = await run.muster('backup run nightly');
    const changes = run.observer.listChanges(backupSchedules);
    const { id = '', state } = changes.at(-1)?.after?.status?.lastRun ?? {};
    const startMs = changes.find(({ after }) => after?.status?.running?.id === id)?.atMs;
    if (state !== 'Complete' || startMs === undefined || run.recording.backups.some((one) => one.id === id))
      return;
    // The observer may have heard late that the backup began.
    run.recording.backups.push({ id, startMs: startMs - 1_000, endMs });
    const verified = await run.muster(
      `backup verify ${path.join(run.world.directory, 'backups')} --id ${id}`,
    );
    if (verified.output.includes('muster: '))
      run.report(5, 'verify', `the complete backup ${id} does not verify: ${verified.output}`);
  },
});
