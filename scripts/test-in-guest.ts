// node scripts/test-in-guest.ts test/guest/NAME.ts [PATTERN]: runs those cases in a VM, and shows them as they end.
import { runInGuest } from './lab/run-in-guest.ts';

const [file, pattern] = process.argv.slice(2);
if (file === undefined) throw new Error('name a file of test/guest/');
const stopped = new AbortController();
for (const name of ['SIGINT', 'SIGTERM']) process.on(name, () => stopped.abort());
const onOutput = (text: string): void => void process.stdout.write(text);
process.exitCode = (await runInGuest({ file, pattern, onOutput }, stopped.signal)) ? 0 : 1;
