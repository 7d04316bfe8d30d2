import assert from 'node:assert/strict';
import { mkdirSync } from 'node:fs';
import path from 'node:path';

import type { Run } from './history/run.ts';
import { buildScene } from './scene.ts';

/** `own` are the objects that differ between the worlds. */
export async function setScene(
  run: Run,
  own: readonly object[],
  format: 'full' | 'incremental',
): Promise<void> {
  const { directory, gitUrl } = run.world;
  for (const name of ['backups', 'granted']) mkdirSync(path.join(directory, name), { recursive: true });
  await run.apply([...own, ...buildScene(new URL('/', gitUrl).href)]);
  await run.muster(
    `backup create nightly ${path.join(directory, 'backups')} --member n1 --keep 100 --backup-format ${format} --encryption none`,
  );
  for (const { text, outcome, output } of run.recording.commands)
    assert.equal(outcome, 'succeeded', `${text}: ${output}`);
}
