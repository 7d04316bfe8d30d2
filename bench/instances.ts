// `npm run bench:instances`: instances beside LXD's, into docs/benchmarks/instances.md.
// --only times,clones,programs,machines,wear,memory measures some parts; --quick (small) and --alone (without LXD) only print.
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { availableParallelism, loadavg } from 'node:os';
import path from 'node:path';

import { describeTestDirectory } from '../scripts/lab/checkout.ts';
import { readFlags } from '../scripts/read-flags.ts';
import { buildBenchImage } from './systems/build-bench-image.ts';
import { countPrograms } from './instances/count-programs.ts';
import { startLxdDaemons } from './systems/lxd-daemons.ts';
import { openLxdSystem } from './systems/lxd-system.ts';
import { measureClones } from './instances/measure-clones.ts';
import { measureMachines } from './instances/measure-machines.ts';
import { measureMemory, measureWear } from './instances/measure-memory.ts';
import { measureTimes } from './instances/measure-times.ts';
import { startMuster } from './systems/muster-system.ts';
import type { System } from './systems/system.ts';

const memberCount = 3;
const image = 'busybox';
const reportFile = path.join(import.meta.dirname, '../docs/benchmarks/instances.md');
const directory = describeTestDirectory('bench-images');
const systems: System[] = [];
const parts = [
  { name: 'times', needsLxd: true, measure: () => measureTimes(systems, image, quick) },
  { name: 'clones', needsLxd: false, measure: () => measureClones(muster, directory, quick) },
  { name: 'programs', needsLxd: false, measure: () => countPrograms(muster, image, quick) },
  { name: 'machines', needsLxd: false, measure: () => measureMachines(muster, directory, quick) },
  { name: 'wear', needsLxd: false, measure: () => measureWear(muster, image, quick) },
  { name: 'memory', needsLxd: true, measure: () => measureMemory(systems, image, quick) },
];
const allNames: string = parts.map(({ name }) => name).join();
const { alone, only, quick } = readFlags({
  only: { type: 'string', default: allNames },
  quick: { type: 'boolean', default: false },
  alone: { type: 'boolean', default: false },
});
const chosen = parts.filter(({ name }) => only.split(',').includes(name));
if (chosen.length !== only.split(',').length)
  throw new Error(`--only takes some of ${allNames}, not "${only}"`);

/** Each part has a heading in the report, and owns what stands below it. */
async function writeSection(name: string, text: string): Promise<void> {
  const section = new RegExp(`(?<=\\n## ${name}\\n)[^]*?(?=\\n## |$)`, 'i');
  await writeFile(
    reportFile,
    (await readFile(reportFile, 'utf8')).replace(section, () => `\n${text}\n`),
  );
}

await using cleanUp = new AsyncDisposableStack();
await rm(directory, { recursive: true, force: true });
await mkdir(directory);
cleanUp.defer(() => rm(directory, { recursive: true }));
const muster = cleanUp.use(await startMuster(memberCount));
await muster.addPools();
systems.push(muster);
if (!alone && chosen.some(({ needsLxd }) => needsLxd)) {
  console.log('forming a cluster of LXD');
  systems.push(await openLxdSystem(cleanUp.use(await startLxdDaemons(memberCount)), muster.endpoint));
}
const imageFile = await buildBenchImage(directory, 2);
for (const system of systems) await system.addImage(image, imageFile);

for (const { name, measure } of chosen) {
  const figures = await measure();
  const [load = 0] = loadavg();
  const text = `${figures}\n\nOn ${availableParallelism()} CPUs; the host's load average at the end was ${load.toFixed(1)}.`;
  console.log(`\n${text}\n`);
  if (!quick && !alone) await writeSection(name, text);
}
