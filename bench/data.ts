// `npm run bench:data`: backups, standby copies, moves and replication of a real database, beside restic, LXD and Incus.
// --only db,vm,dir,lxd,incus,growth,fleet,rounds and --steps backup,standby,move,replication choose parts. --size scales the data, and writes no page.
// Results are kept in build/, so that a run of some parts updates only their rows of the page.
import { importDatabaseImage } from '../test/support/workloads/database.ts';
import { readFlags } from '../scripts/read-flags.ts';
import { measureBackups } from './data/measure-backups.ts';
import { measureMoves, measureReplication, measureStandby } from './data/measure-copies.ts';
import { measureFleet } from './data/measure-fleet.ts';
import { measureFreeze } from './data/measure-freeze.ts';
import { measureGrowth } from './data/measure-growth.ts';
import { measurePeer } from './data/measure-peer.ts';
import { measureRounds } from './data/measure-rounds.ts';
import { results, startSite, type Site } from './data/site.ts';
import { createContainer, createMachine, type Subject } from './data/subjects.ts';
import { writePage } from './data/write-page.ts';

const flags = readFlags({
  only: { type: 'string', default: 'db,lxd,incus,vm,dir,growth,fleet,rounds' },
  steps: { type: 'string', default: 'backup,standby,move,replication' },
  size: { type: 'string', default: '1' },
});
const size = Number(flags.size);
const steps = flags.steps.split(',');

async function withSite(work: (site: Site) => Promise<void>, members = 2): Promise<void> {
  await using stack = new AsyncDisposableStack();
  const site = await startSite(stack, { name: 'bdata', members });
  await work(site).catch(async (error: unknown) => {
    await site.cluster.printLogs();
    throw error;
  });
}

async function measureSteps(site: Site, subject: Subject): Promise<void> {
  if (steps.includes('backup')) await measureBackups(site, subject);
  if (steps.includes('move') && subject.name === 'db') await measureMoves(site, subject.name);
  if (steps.includes('standby')) await measureStandby(site, subject);
  if (steps.includes('replication')) await measureReplication(site, subject);
}

const parts: Readonly<Record<string, () => Promise<void>>> = {
  db: () =>
    withSite(async (site) => {
      await importDatabaseImage(site.cluster);
      await measureSteps(site, await createContainer(site, 'db', size));
    }),
  vm: () => withSite(async (site) => measureSteps(site, await createMachine(site, size))),
  dir: () =>
    withSite(async (site) => {
      await importDatabaseImage(site.cluster);
      await createContainer(site, 'dir', size, 'local');
      await measureFreeze(site, 'dir');
    }),
  async growth() {
    await withSite((site) => measureGrowth(site, 'small', 0.1 * size));
    await withSite((site) => measureGrowth(site, 'large', size));
  },
  fleet: () => withSite((site) => measureFleet(site, Math.ceil(200 * size)), 3),
  rounds: () => measureRounds(Math.ceil(100 * size)),
  lxd: () => measurePeer('lxd', size),
  incus: () => measurePeer('incus', size),
};

for (const name of flags.only.split(',')) {
  const measure = parts[name];
  if (measure === undefined) throw new Error(`--only has the unknown part ${name}`);
  await measure();
  if (size === 1) await writePage(results);
}
