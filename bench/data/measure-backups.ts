import { mkdir, readFile, rm, statfs } from 'node:fs/promises';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

import { backupSchedules } from '../../src/api/generated/resources.ts';
import { measureCost } from './measure-cost.ts';
import { emptyTrash, findRootfs, record, recordCold, remove, run, type Site, results } from './site.ts';
import type { Subject } from './subjects.ts';
import { setLoad, withPause } from './workload.ts';

const dumpScript = `
export RESTIC_REPOSITORY="$(echo "$0"/*.restic)" RESTIC_PASSWORD="$(grep ^AGE-SECRET-KEY "$0.key")"
exec restic --no-cache --no-lock dump --path /instance.default.vm.pieces latest / >/dev/null`;

/** Creates a schedule for this instance alone. */
export async function createSchedule({ cluster, muster }: Site, name: string): Promise<AsyncDisposable> {
  const place = path.join(cluster.directory, name);
  await mkdir(place);
  await cluster.kubectl(['label', 'instance', name, `disk=${name}`]);
  await muster(`backup create ${name} ${place} --key-file ~/${name}.key --member n1 --selector disk=${name}`);
  return {
    async [Symbol.asyncDispose]() {
      await cluster.kubectl(['delete', 'backupschedule', name]);
      await rm(place, { recursive: true });
    },
  };
}

export async function measureRestore(site: Site, name: string): Promise<void> {
  const rootfs = await findRootfs(site, name);
  const images = site.hosts.map(({ member }) => path.join(member.dataDirectory, 'images'));
  const readUsedBytes = async (): Promise<number> => {
    const { blocks, bfree, bsize } = await statfs(rootfs);
    const staged = await run('du', '--total', '--summarize', '--bytes', ...images).catch(() => '');
    return (blocks - bfree) * bsize + Number(/^(\d+)\s+total$/m.exec(staged)?.[1] ?? 0);
  };
  await run('sync', '--file-system', rootfs);
  const samples = [await readUsedBytes()];
  const timer = setInterval(() => void readUsedBytes().then((bytes) => samples.push(bytes)), 2_000);
  await recordCold(`${name}: restore`, site.hosts, () => restore(site, name, '--as restored --target n1'));
  clearInterval(timer);
  results.figures[`${name}: space`] = Math.max(...samples, await readUsedBytes()) - (samples[0] ?? 0);
  await remove(site, 'restored');
}

function restore({ muster }: Site, name: string, flags: string): Promise<string> {
  return muster(`backup restore ~/${name} --key-file ~/${name}.key --instance ${name} ${flags}`);
}

/** The page cache is empty, so all that the daemon fetches from the directory comes from the disk. */
async function measureOverwrite(site: Site, { name, change }: Subject): Promise<void> {
  const readFetchedBytes = async (): Promise<number> =>
    Number(/^read_bytes: (\d+)/m.exec(await readFile(`/proc/${site.hosts[0]?.pid}/io`, 'utf8'))?.[1]);
  await change();
  const before = await readFetchedBytes();
  await recordCold(`${name}: overwrite after 1%`, site.hosts, () => restore(site, name, '--overwrite'));
  results.figures[`${name}: fetched`] = (await readFetchedBytes()) - before;
  // The former disk stays as a snapshot, which each later move would send in full, and in the trash, where `findRootfs` sees it.
  await site.cluster.kubectl(['delete', 'snapshots', '--all']);
  await emptyTrash(site);
}

export async function measureBackups(site: Site, { name, change }: Subject): Promise<void> {
  const { cluster, hosts, muster } = site;
  const rootfs = await findRootfs(site, name);
  const plain = path.join(cluster.directory, 'plain');
  const flags = [`--cache-dir=${plain}/cache`, `--repo=${plain}/repository`];
  const restic = (...words: readonly string[]) =>
    run('env', 'RESTIC_PASSWORD=bench', 'restic', ...flags, ...words);
  const alone = [{ member: cluster.lab.member(1) }];
  const backUp = () => muster(`backup run ${name}`);
  await using _ = await createSchedule(site, name);

  await recordCold(`${name}: first backup, restic`, alone, () =>
    restic('init').then(() => restic('backup', rootfs)),
  );
  await recordCold(`${name}: first backup`, hosts, backUp);

  const target = path.join(rootfs, '../../../plain');
  await run('btrfs', 'subvolume', 'create', target);
  await recordCold(`${name}: restore, restic`, alone, async () => {
    await restic('restore', 'latest', `--target=${target}`);
    await run('sync', '--file-system', target);
  });
  await measureRestore(site, name);
  if (name === 'vm')
    await recordCold(`${name}: restic dump alone`, alone, () =>
      run('sh', '-c', dumpScript, `${cluster.directory}/${name}`),
    );
  await run('btrfs', 'subvolume', 'delete', target);
  // Freeing the deleted subvolumes reads from the pool.
  await run('btrfs', 'filesystem', 'sync', rootfs);
  await run('btrfs', 'subvolume', 'sync', rootfs);

  await change();
  await recordCold(`${name}: backup after 1%, restic`, alone, () => restic('backup', rootfs));
  await recordCold(`${name}: backup after 1%`, hosts, backUp);
  results.figures[`${name}: added`] =
    (await cluster.get(backupSchedules, name)).status?.lastComplete?.addedBytes ?? 0;
  await rm(plain, { recursive: true });
  if (name === 'vm') {
    await measureOverwrite(site, { name, change });
    return;
  }

  await setLoad(muster, name, true);
  await sleep(10_000);
  record(`${name}: backup under load`, await withPause(muster, name, () => measureCost(hosts, backUp)));
  await setLoad(muster, name, false);
}
