import { applyImage } from '../../test/support/workloads/instances.ts';
import { createSchedule, measureRestore } from './measure-backups.ts';
import { measureReplication } from './measure-copies.ts';
import { findRootfs, recordCold, results, run, type Site } from './site.ts';

// Each directory has 1,000 files of 4,000 bytes and one of 10 MB: the proportions of the database.
const fillScript = `
for directory in $(seq "$2"); do
  mkdir "$1/$directory"
  head -c 4000000 /dev/urandom | split --bytes=4000 --suffix-length=3 - "$1/$directory/"
  head -c 10000000 /dev/urandom >"$1/$directory/large"
done`;

/** Makes each kind of full copy of a stopped container that has little but this data. */
export async function measureGrowth(site: Site, name: 'large' | 'small', size: number): Promise<void> {
  const { cluster, hosts, muster } = site;
  const directories = Math.round(100 * size);
  await applyImage(cluster);
  await muster(`launch busybox ${name} --no-start --target n1 --storage cow`);
  await run('sh', '-ec', fillScript, 'fill', await findRootfs(site, name), `${directories}`);
  results.figures[`${name}: bytes`] = 14e6 * directories;
  results.figures[`${name}: files`] = 1_000 * directories;
  await using _ = await createSchedule(site, name);
  await recordCold(`${name}: first backup`, hosts, () => muster(`backup run ${name}`));
  await measureRestore(site, name);
  await measureReplication(site, { name });
  await recordCold(`${name}: first transfer`, hosts, () => muster(`move ${name} --target n2`));
}
