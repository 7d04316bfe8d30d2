// `npm run bench:storage`: work on disks beside LXD, into docs/benchmarks/storage.md. --quick (small) and --profile only print.
// With --only, the rows of the other drivers stay as they are.
import { readFile, writeFile } from 'node:fs/promises';
import { loadavg } from 'node:os';
import path from 'node:path';

import { readFlags } from '../scripts/read-flags.ts';
import { drivers, emulatedDrivers, type Order, type Row } from './storage/order.ts';
import { measureHere } from './storage/measure-here.ts';
import { measureInGuest } from './storage/measure-in-guest.ts';
import { updatePage } from './storage/update-page.ts';

const {
  quick,
  profile,
  only,
  megabytes: size,
} = readFlags({
  quick: { type: 'boolean', default: false },
  profile: { type: 'boolean', default: false },
  megabytes: { type: 'string', default: '200' },
  only: { type: 'string', default: drivers.join(',') },
});
// Emulation is slow, so the guest always has this much.
const leastMegabytes = 10;
const megabytes = quick ? leastMegabytes : Number(size);
if (!(megabytes >= leastMegabytes))
  throw new Error(`--megabytes: "${size}" is not a number of at least ${leastMegabytes}`);
const wanted = only.split(',');
const unknown = wanted.find((name) => !drivers.includes(name));
if (unknown !== undefined)
  throw new Error(`--only: there is no driver "${unknown}"; take some of ${drivers.join(',')}`);

const file = path.join(import.meta.dirname, '../docs/benchmarks/storage.md');
const isKept = !quick && !profile;
const page = { text: isKept ? await readFile(file, 'utf8') : '' };
const keepFor = (order: Order) => (rows: readonly Row[]) => {
  page.text = updatePage(page.text, rows, { megabytes: order.megabytes, load: loadavg()[0] ?? NaN });
};
const orderOf = (isEmulated: boolean): Order => ({
  drivers: drivers.filter((name) => wanted.includes(name) && emulatedDrivers.includes(name) === isEmulated),
  megabytes: isEmulated ? leastMegabytes : megabytes,
  samples: quick || profile ? 1 : 5,
  isProfiled: profile,
});

try {
  const here = orderOf(false);
  const emulated = orderOf(true);
  if (here.drivers.length > 0) await measureHere(here, keepFor(here));
  if (emulated.drivers.length > 0) await measureInGuest(emulated, keepFor(emulated));
} finally {
  // A driver that fails does not cost the minutes of those before it.
  console.log(page.text);
  if (isKept) await writeFile(file, page.text);
}
