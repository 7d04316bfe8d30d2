import { mkdir } from 'node:fs/promises';
import path from 'node:path';

import { mapConcurrently } from '../../src/runtime/map-concurrently.ts';
import {
  applyImage,
  buildInstance,
  buildList,
  waitUntilReady,
} from '../../test/support/workloads/instances.ts';
import { measureCost } from './measure-cost.ts';
import { record, results, run, type Site } from './site.ts';

const changeScript = 'for rootfs; do head -c 20000 /dev/urandom >"$rootfs/changed"; done';

/** Backs up a tenth of the containers, and then all, each after a small change to every one. */
export async function measureFleet(site: Site, count: number): Promise<void> {
  const { cluster, hosts, muster } = site;
  await applyImage(cluster);
  await mkdir(path.join(cluster.directory, 'fleet'));
  await muster('backup create fleet ~/fleet --key-file ~/fleet.key --member n1');
  const backUp = () => muster('backup run fleet');
  let disks: readonly string[] = [];
  for (const [name, size] of [
    ['a tenth of the fleet', Math.ceil(count / 10)],
    ['fleet', count],
  ] as const) {
    disks = await createContainers(site, size);
    record(`${name}: first backup`, await measureCost(hosts, backUp));
    await run('sh', '-ec', changeScript, 'change', ...disks);
    record(`${name}: backup after a change`, await measureCost(hosts, backUp));
  }
  results.figures['fleet: containers'] = count;

  const plain = path.join(cluster.directory, 'plain');
  const flags = [`--cache-dir=${plain}/cache`, `--repo=${plain}/repository`];
  const restic = (...words: readonly string[]) =>
    run('env', 'RESTIC_PASSWORD=bench', 'restic', ...flags, ...words);
  await restic('init');
  // Only gives each container a parent snapshot, and is not timed.
  await mapConcurrently(disks, 4, (rootfs) => restic('backup', rootfs));
  await run('sh', '-ec', changeScript, 'change', ...disks);
  const loop = () => mapConcurrently(disks, 1, (rootfs) => restic('backup', rootfs));
  record(
    'fleet: backup after a change, restic',
    await measureCost([{ member: cluster.lab.member(1) }], loop),
  );
}

/** Returns their root file systems. */
async function createContainers({ cluster, hosts }: Site, count: number): Promise<readonly string[]> {
  const root = { type: 'disk', disk: { path: '/', pool: 'cow' } } as const;
  const names = Array.from({ length: count }, (_, index) => `c${index}`);
  const build = (name: string, index: number) =>
    buildInstance(name, {
      running: false,
      devices: { root },
      placement: { member: `n${1 + (index % hosts.length)}` },
    });
  await cluster.apply(buildList(names.map(build)));
  await waitUntilReady(cluster, names);
  const pools = hosts.map(({ member }) => path.join(member.dataDirectory, 'pools'));
  const pattern = ['-path', '*/default_c*/rootfs', '-not', '-path', '*@*'];
  return (await run('find', ...pools, '-maxdepth', '4', ...pattern)).trim().split('\n');
}
