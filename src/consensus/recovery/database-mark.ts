import { mkdir, open, readFile } from 'node:fs/promises';
import { join } from 'node:path';

import { ignoreCodes } from '../../base/system-code-of.ts';

/** A marker inside the database directory, which is lost together with it. */
const insideName = 'muster.id';
/** A marker next to the database directory, which survives and so reveals the loss. */
const outsideName = 'database.id';

/**
 * Whether this member had a database that is now missing. A voter that restarts with an empty log could vote twice, whereas
 * a member that never had a database may start without one.
 */
export async function isDatabaseLost(dataDir: string, directory: string, id: string): Promise<boolean> {
  const [inside, outside] = await Promise.all([
    readText(join(directory, insideName)),
    readText(join(dataDir, outsideName)),
  ]);
  return outside === id && inside !== id;
}

/** Must be called before the database is first started under this id. */
export async function writeDatabaseMarker(dataDir: string, directory: string, id: string): Promise<void> {
  await mkdir(directory, { recursive: true, mode: 0o700 });
  await writeText(join(directory, insideName), id);
  await writeText(join(dataDir, outsideName), id);
}

async function readText(path: string): Promise<string | undefined> {
  return (await readFile(path, 'utf8').catch(ignoreCodes('ENOENT')))?.trim();
}

async function writeText(path: string, text: string): Promise<void> {
  if ((await readText(path)) === text) return;
  const file = await open(path, 'w', 0o600);
  try {
    await file.writeFile(`${text}\n`);
    await file.sync();
  } finally {
    await file.close();
  }
}
