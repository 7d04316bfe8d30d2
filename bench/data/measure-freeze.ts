import { rm } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';

import { measureCost } from './measure-cost.ts';
import { findRootfs, record, results, run, type Site } from './site.ts';
import { runIn } from './workload.ts';

// Keeps writing to ten files, and logs the time of each round.
const writeScript = `
for file in $(seq 10); do head -c "$1" /dev/urandom >"/srv/busy-$file"; done
systemd-run bash -c 'while sleep 0.02; do
  for file in /srv/busy-*; do echo $RANDOM 1<>$file; done
  echo $EPOCHREALTIME >>/dev/shm/times
done'`;

/** Takes a snapshot in a `dir` pool. Both it and `cp -a` find the files in the page cache. */
export async function measureFreeze(site: Site, name: string): Promise<void> {
  const { cluster, hosts, muster } = site;
  await runIn(muster, name, writeScript, Math.round((results.figures[`${name}: bytes`] ?? 0) / 1_000));
  const rootfs = await findRootfs(site, name);
  const copy = `${cluster.directory}/copy`;
  await run('sync');
  record(`${name}: cp -a`, await measureCost([], () => run('cp', '-a', rootfs, copy)));
  await run('sync');
  await runIn(muster, name, ': >/dev/shm/times');
  const cost = await measureCost(hosts, () => muster(`snapshot ${name}`));
  await sleep(500);
  const times = (await runIn(muster, name, 'cat /dev/shm/times')).trim().split('\n').map(Number);
  const gaps = times.slice(1).map((time, index) => time - (times[index] ?? 0));
  record(`${name}: snapshot`, { ...cost, pauseSeconds: Math.max(...gaps) });
  await rm(copy, { recursive: true });
}
