// `npm run bench:storage`: work on disks beside LXD, into docs/benchmarks/storage.md. --quick (small) only prints.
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
  only,
  megabytes: size,
} = readFlags({
  quick: { type: 'boolean', default: false },
  megabytes: { type: 'string', default: '500' },
  only: { type: 'string', default: drivers.join(',') },
});
const megabytes = quick ? 10 : Number(size);
if (!(megabytes >= 10)) throw new Error(`--megabytes: "${size}" is no number from 10 on`);
const wanted = only.split(',');
const unknown = wanted.find((name) => !drivers.includes(name));
if (unknown !== undefined)
  throw new Error(`--only: there is no driver "${unknown}"; take some of ${drivers.join(',')}`);

const file = path.join(import.meta.dirname, '../docs/benchmarks/storage.md');
const page = { text: quick ? '' : await readFile(file, 'utf8') };
const keep = (rows: readonly Row[]): void => {
  page.text = updatePage(page.text, rows, { megabytes, load: loadavg()[0] ?? NaN });
};
const orderOf = (isEmulated: boolean): Order => ({
  drivers: drivers.filter((name) => wanted.includes(name) && emulatedDrivers.includes(name) === isEmulated),
  megabytes,
  samples: quick ? 1 : 3,
});

try {
  const [here, emulated] = [orderOf(false), orderOf(true)];
  if (here.drivers.length > 0) await measureHere(here, keep);
  if (emulated.drivers.length > 0) await measureInGuest(emulated, keep);
} finally {
  // A driver that fails does not cost the minutes of those before it.
  console.log(page.text);
  if (!quick) await writeFile(file, page.text);
}
