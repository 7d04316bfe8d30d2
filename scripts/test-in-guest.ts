// node scripts/test-in-guest.ts test/guest/NAME.ts [PATTERN]: runs those cases in a VM, and shows them as they end.
import { existsSync } from 'node:fs';

import { runInGuest } from './lab/run-in-guest.ts';

const [file, pattern] = process.argv.slice(2);
if (file === undefined || !existsSync(file)) {
  console.error('usage: node scripts/test-in-guest.ts test/guest/NAME.ts [PATTERN]');
  process.exit(2);
}
const stopped = new AbortController();
for (const name of ['SIGINT', 'SIGTERM']) process.on(name, () => stopped.abort());
const onOutput = (text: string): void => void process.stdout.write(text);
process.exitCode = (await runInGuest({ file, pattern, onOutput }, stopped.signal)) ? 0 : 1;
