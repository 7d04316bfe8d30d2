import { appendFileSync } from 'node:fs';
import { unlistedWrites } from '../apiserver/declared/report-unlisted-writes.ts';

/** Names a file. The tests set it for the members that they start, and fail if the file gets a line. */
export const unlistedWritesEnvVar = 'MUSTER_UNLISTED_WRITES_FILE';

export function saveUnlistedWrites(): void {
  const file = process.env[unlistedWritesEnvVar];
  if (file === undefined) return;
  unlistedWrites.subscribe((write) => {
    try {
      appendFileSync(file, `${String(write)}\n`);
    } catch {
      // The member does not share the test's file system, or has outlived the test. Its log has the write.
    }
  });
}
