import assert from 'node:assert/strict';
import { join } from 'node:path';
import { runInGuest } from '../../../scripts/lab/run-in-guest.ts';

// The longest file takes 50 minutes beside other runs.
const limitMs = 120 * 60_000;

/** The cases of `test/guest/NAME.ts`, as one case here. */
export function describeInGuest(name: string, pattern?: string, cpus?: number): void {
  describe(`guest: ${name}, on a host that QEMU emulates`, function () {
    this.timeout(limitMs + 60_000);

    it(`passes ${pattern === undefined ? 'every case' : `the cases with "${pattern}"`} of test/guest/${name}.ts`, async () => {
      const file = join(import.meta.dirname, '../../guest', `${name}.ts`);
      const onOutput = (text: string): void => void process.stdout.write(text);
      assert(
        await runInGuest({ file, pattern, cpus, onOutput }, AbortSignal.timeout(limitMs)),
        'see what the guest has printed',
      );
    });
  });
}
