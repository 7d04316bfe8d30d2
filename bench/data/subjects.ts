import { setTimeout as sleep } from 'node:timers/promises';

import { buildInstance, waitUntilReady } from '../../test/support/workloads/instances.ts';
import { findRootfs, results, run, type Site } from './site.ts';
import { changeFiles, createDatabase } from './workload.ts';

/** An instance on the first member. */
export interface Subject {
  readonly name: string;
  /** Changes 1% of it. */
  readonly change: () => Promise<unknown>;
}

/** A file that has changed just before one copy is read again for the next. */
const settleMs = 6_000;

const fillScript = `tar -c --sort=name -C /usr . 2>/dev/null | head -c "$2" >"$1"; [ "$(stat -c %s "$1")" = "$2" ]`;
const changeScript = `
for at in $(shuf -i 0-999 -n 10); do
  dd if=/dev/urandom of="$1" bs=$(($2 / 1000)) seek="$at" count=1 conv=notrunc iflag=fullblock status=none
done`;

export async function createContainer(
  site: Site,
  name: string,
  size: number,
  pool = 'cow',
): Promise<Subject> {
  await site.muster(`launch postgres ${name} --target n1 --storage ${pool}`);
  results.figures[`${name}: bytes`] = await createDatabase(site.muster, name, size);
  await sleep(settleMs);
  return { name, change: () => changeFiles(site.muster, name).then(() => sleep(settleMs)) };
}

/** The VM stays stopped, and the host fills its disk with the start of a tarball of `/usr`. */
export async function createMachine(site: Site, size: number): Promise<Subject> {
  const name = 'vm';
  const bytes = 2e9 * size;
  const root = { type: 'disk', disk: { path: '/', pool: 'cow', size: `${bytes / 1e6}MB` } } as const;
  const spec = { image: undefined, running: false, devices: { root }, placement: { member: 'n1' } };
  await site.cluster.apply(buildInstance(name, { ...spec, type: 'virtual-machine' }));
  await waitUntilReady(site.cluster, [name]);
  const edit = async (script: string): Promise<string> =>
    run('sh', '-ec', script, 'sh', `${await findRootfs(site, name)}/root.img`, `${bytes}`);
  await edit(fillScript);
  results.figures[`${name}: bytes`] = bytes;
  return { name, change: () => edit(changeScript) };
}
