import { rm } from 'node:fs/promises';
import path from 'node:path';
import { withOfflineStore } from '../../consensus/recovery/offline-store.ts';
import type { OwnMember } from '../../membership/files/member-identity.ts';
import type { ReleasePaths } from '../run/paths.ts';
import { openStore } from './open-store.ts';

/** Tests a backup: loads it into a new database as a restore does, and reopens that database as a member would. */
export async function verifyDatabaseBackup(
  { dataDir, paths, clock, logger }: OwnMember & { readonly paths: ReleasePaths },
  dir: string,
  archive: Buffer,
): Promise<void> {
  const { entries } = openStore(archive);
  const directory = path.join(dataDir.root, dir);
  const offline = {
    helperPath: paths.helper,
    directory,
    id: '1',
    clock,
    logger: logger.child({ part: 'trial database' }),
  };
  await rm(directory, { recursive: true, force: true });
  try {
    await withOfflineStore(offline, async ({ load, beginNewHistory }) => {
      await load(entries);
      // A real restore writes its new cluster epoch at this point, so this test has to write something too.
      await beginNewHistory(entries.slice(0, 1).map(({ key, value }) => ({ kind: 'put', key, value })));
    });
    const lost = await withOfflineStore(offline, ({ state }) =>
      Promise.resolve(
        entries.find(({ key, value }) => Buffer.compare(state.get(key)?.value ?? Buffer.of(0), value) !== 0),
      ),
    );
    if (lost !== undefined) throw new Error(`a database that was loaded from its store lacks ${lost.key}`);
  } finally {
    await rm(directory, { recursive: true, force: true });
  }
}
