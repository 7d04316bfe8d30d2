// `npm run bench:fifty`: clusters of up to 50 members on this machine, and LXD with 25, into docs/benchmarks/fifty.md.
// With --members 3,50, --lxd-members 0, --at-once 7 or --kill leader,spare it only prints, or writes to --out FILE.
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { format, resolveConfig } from 'prettier';

import { readFlags } from '../scripts/read-flags.ts';
import { createCpuShares } from './fifty/cpu-shares.ts';
import { roles, type LargeCluster, type Role } from './fifty/large-cluster.ts';
import { startLargeLxd } from './fifty/lxd-cluster.ts';
import { measureKill, type Kill } from './fifty/measure-kill.ts';
import { measureNetworks } from './fifty/measure-network.ts';
import { logDirectory, startLargeMuster } from './fifty/muster-cluster.ts';
import { describeRuns, type Run } from './fifty/write-report.ts';
import { formatFigure } from './kit/markdown-table.ts';

const isWhole = process.argv.length === 2;
const flags = readFlags({
  members: { type: 'string', default: '3,10,25,50' },
  'lxd-members': { type: 'string', default: isWhole ? '25' : '0' },
  'at-once': { type: 'string', default: '99' },
  kill: { type: 'string', default: 'leader,leader,leader,leader,leader' },
  out: { type: 'string' },
});
const counts = flags.members.split(',').map((text) => readCount('members', text, 3));
const lxdCount = readCount('lxd-members', flags['lxd-members'], 0);
const atOnce = readCount('at-once', flags['at-once'], 1);
const victims = flags.kill.split(',').map(readRole);
// Smaller clusters have no spare.
const minWithSpares = 6;
// That size is run only for the comparison of a new network.
const countWithoutKills = 10;

const runs: Run[] = [];
await using shares = await createCpuShares();
console.log(`the members' logs go to ${logDirectory}`);
for (const count of counts) {
  await using cluster = await startLargeMuster(count, atOnce, shares);
  const { joinedMs } = cluster;
  console.log(`${count} members have joined in ${formatFigure(joinedMs)} ms`);
  const network = count < minWithSpares ? undefined : await measureNetworks(cluster, shares);
  if (network !== undefined) console.log(`  new networks: ${JSON.stringify(network.networks)}`);
  // A stand-by of the largest cluster is a hub for a quarter of the spares.
  const hub: readonly Role[] = isWhole && count === counts.at(-1) ? ['stand-by'] : [];
  const kills = await killEach(cluster, isWhole && count === countWithoutKills ? [] : [...victims, ...hub]);
  runs.push({ system: cluster.name, count, joinedMs, network, kills });
}
try {
  await using cluster = lxdCount === 0 ? undefined : await startLargeLxd(lxdCount);
  if (cluster !== undefined)
    runs.push({ system: cluster.name, count: lxdCount, kills: await killEach(cluster, victims) });
} catch (error) {
  // The figures for Muster took minutes, so they are still reported.
  console.error(error);
  process.exitCode = 1;
}

const page = path.join(import.meta.dirname, '../docs/benchmarks/fifty.md');
const text = await format(describeRuns(runs), { ...(await resolveConfig(page)), parser: 'markdown' });
console.log(text);
const out = isWhole && process.exitCode === undefined ? page : flags.out;
if (out !== undefined) await writeFile(out, text);

async function killEach(cluster: LargeCluster, chosen: readonly Role[]): Promise<readonly Kill[]> {
  const kills: Kill[] = [];
  for (const role of chosen) {
    const kill = await measureKill(cluster, shares, role);
    const [writes, every] = [kill.writesMs, kill.everyMemberMs].map(formatFigure);
    console.log(
      `  ${cluster.name}, ${role} killed: writes after ${writes} ms, every member after ${every} ms`,
    );
    kills.push(kill);
  }
  return kills;
}

function readCount(flag: string, text: string, min: number): number {
  const count = Number(text);
  if (Number.isInteger(count) && count >= min && count <= 99) return count;
  return refuse(`--${flag} takes whole numbers from ${min} to 99, not "${text}"`);
}

function readRole(text: string): Role {
  return roles.find((role) => role === text) ?? refuse(`--kill takes some of ${roles.join()}, not "${text}"`);
}

function refuse(problem: string): never {
  console.error(problem);
  process.exit(2);
}
