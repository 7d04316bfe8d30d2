import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { root } from './root.ts';
import { readSurface } from './surface/read-surface.ts';
import { findBreaks, snapshotFile, type Surface } from './surface/surface.ts';

const file = join(root, snapshotFile);
const promised = JSON.parse(await readFile(file, 'utf8')) as Surface; // written below
const current = await readSurface(promised);
const breaks = findBreaks(promised, current);
if (breaks.length === 0) {
  await writeFile(file, `${JSON.stringify(current, undefined, 1)}\n`);
  console.log(`wrote ${snapshotFile}`);
} else {
  console.error(`${snapshotFile} was not updated, because these changes break it:\n${breaks.join('\n')}`);
  process.exitCode = 1;
}
