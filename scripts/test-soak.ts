import { randomInt } from 'node:crypto';

import { runSoak } from '../test/soak/run-soak.ts';
import { readFlags } from './read-flags.ts';

const values = readFlags({
  minutes: { type: 'string', default: '60' },
  seed: { type: 'string', default: String(randomInt(1e6)) },
  faults: { type: 'string' },
  keep: { type: 'boolean', default: false },
});
const seed = Number(values.seed);
const minutes = Number(values.minutes);
if (!(Number.isInteger(seed) && minutes >= 0)) {
  console.error('test:soak: --seed is a whole number, --minutes not negative');
  process.exit(2);
}
if (process.getuid?.() !== 0) {
  console.error('test:soak: network namespaces need root: sudo npm run test:soak');
  process.exit(2);
}

const finds = await runSoak({ seed, minutes, faultNames: values.faults?.split(','), isKept: values.keep });
for (const find of finds) console.log(`FOUND ${find}`);
console.log(`seed ${seed}: ${finds.length} finds in ${minutes} minutes`);
process.exitCode = finds.length === 0 ? 0 : 1;
