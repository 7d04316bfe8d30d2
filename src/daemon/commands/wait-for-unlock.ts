import { setTimeout as delay } from 'node:timers/promises';
import { explainLockedDataDir } from '../../base/encryption/explain-lock.ts';

const recheckMs = 2_000;
const remindMs = 10 * 60_000;

/** Has no deadline: a member that gave up would stay down after its key server has come back. */
export async function waitForUnlock(directory: string): Promise<void> {
  for (let waitedMs = 0; ; waitedMs += recheckMs) {
    const message = await explainLockedDataDir(directory);
    if (message === undefined) return;
    if (waitedMs % remindMs === 0) process.stderr.write(`waiting, because ${message}\n`);
    await delay(recheckMs);
  }
}
