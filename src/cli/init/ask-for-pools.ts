import { gibibyte } from '../../base/sizes.ts';
import { UsageError } from '../../base/usage-error.ts';
import type { Prompter } from './prompter.ts';
import type { PreseedPool } from './preseed.ts';
import type { HostSurvey } from './survey-host.ts';

type Values = PreseedPool['config'];

const remoteDrivers = ['ceph', 'cephfs'];

/** LXD's questions for the pools "local" and "remote". */
export async function askForPools(asker: Prompter, survey: HostSurvey): Promise<readonly PreseedPool[]> {
  const pools: PreseedPool[] = [];
  if (await asker.yesNo('Do you want to configure a new local storage pool?', true))
    pools.push(await askForLocal(asker, survey));
  else asker.report('The pool "local" will be a directory in the data directory.');
  if (await asker.yesNo('Do you want to configure a new remote storage pool?', false))
    pools.push(...(await askForRemote(asker, survey)));
  return pools;
}

async function askForLocal(asker: Prompter, survey: HostSurvey): Promise<PreseedPool> {
  const offered = survey.drivers.filter((driver) => !remoteDrivers.includes(driver));
  const liked = [
    ...(survey.btrfsDirectory === undefined ? [] : ['btrfs']),
    ...(survey.hasZfsAcls ? ['zfs'] : []),
    'btrfs',
  ];
  const driver = await askForDriver(asker, offered, liked.find((one) => offered.includes(one)) ?? 'dir');
  if (driver === 'dir') return { name: 'local', driver, config: await askForDirectory(asker) };
  const ground = (await offerRootPool(asker, survey, driver)) ?? (await askForGround(asker, survey, driver));
  const thickness = driver === 'lvm' && !survey.hasThinTools ? await askForThickness(asker) : {};
  return { name: 'local', driver, config: { ...ground, ...thickness } };
}

function askForDriver(asker: Prompter, offered: readonly string[], byDefault: string): Promise<string> {
  return asker.text(`Name of the storage backend to use (${offered.join(', ')})`, {
    byDefault,
    check: (name) =>
      offered.includes(name)
        ? undefined
        : `choose one of ${offered.join(', ')}; for another, install its tools and start again`,
  });
}

async function askForDirectory(asker: Prompter): Promise<Values> {
  const source = await asker.text('Directory for the pool ("own" keeps it with the rest of the data)', {
    byDefault: 'own',
    check: (path) => (path === 'own' ? undefined : checkAbsolute(path)),
  });
  return source === 'own' ? {} : { source };
}

/** If the host's own file system is btrfs or ZFS, offers it as the pool's source. */
async function offerRootPool(
  asker: Prompter,
  { btrfsDirectory, hasRootZpool }: HostSurvey,
  driver: string,
): Promise<Values | undefined> {
  const source = { btrfs: btrfsDirectory, zfs: hasRootZpool ? 'rpool' : undefined }[driver];
  if (source === undefined) return undefined;
  const what = driver === 'btrfs' ? 'btrfs subvolume' : 'zfs dataset';
  const isTaken = await asker.yesNo(`Would you like to create a new ${what} under ${source}?`, true);
  return isTaken ? { source } : undefined;
}

async function askForGround(asker: Prompter, survey: HostSurvey, driver: string): Promise<Values> {
  const title = driver.toUpperCase();
  if (!(await asker.yesNo(`Create a new ${title} pool?`, true))) {
    const check = driver === 'btrfs' ? checkAbsolute : matching(/^[A-Za-z0-9][\w./-]*$/, 'tank');
    return { source: await asker.text(`Name of the existing ${title} pool or dataset`, { check }) };
  }
  const onDisk = 'Would you like to use an existing empty block device (e.g. a disk or partition)?';
  if (await asker.yesNo(onDisk, false)) {
    const source = await asker.text('Path to the existing block device', {
      check: (file) =>
        file.startsWith('/dev/') && survey.isBlockDevice(file)
          ? undefined
          : `${file} is not a block device in /dev; "lsblk --paths" lists them`,
    });
    return { source };
  }
  const fifth = Math.floor(survey.freeBytes / 5 / gibibyte);
  const size = await asker.text('Size in GiB of the new loop device (1GiB minimum)', {
    byDefault: `${Math.min(Math.max(fifth, 5), 30)}GiB`,
    check: matching(/^[1-9]\d{0,5}(GiB)?$/, '20GiB'),
  });
  return { size: `${Number.parseInt(size)}GiB` };
}

async function askForThickness(asker: Prompter): Promise<Values> {
  asker.report(
    'The tools for thin provisioning are not installed. Without them each volume and each snapshot',
  );
  asker.report('takes its whole size, and copies are slow.');
  if (await asker.yesNo('Do you want to continue without thin provisioning?', true))
    return { 'lvm.use_thinpool': 'false' };
  throw new UsageError('install thin-provisioning-tools, and start again; nothing was changed');
}

async function askForRemote(asker: Prompter, survey: HostSurvey): Promise<readonly PreseedPool[]> {
  const offered = survey.drivers.filter((driver) => remoteDrivers.includes(driver));
  const [first] = offered;
  if (first === undefined) {
    asker.report(
      'That needs the package ceph-common. You can create such a pool later with "muster storage create".',
    );
    return [];
  }
  const driver = await askForDriver(asker, offered, first);
  const isNew = driver === 'ceph' && (await asker.yesNo('Create a new CEPH pool?', true));
  const check = matching(/^[A-Za-z0-9][\w.-]{0,63}$/, 'ceph');
  const cluster = await asker.text(`Name of the existing ${driver.toUpperCase()} cluster`, {
    byDefault: 'ceph',
    check,
  });
  const own = driver === 'ceph' ? await askForOsdPool(asker, isNew) : await askForCephfsPath(asker);
  return [{ name: 'remote', driver, config: { [`${driver}.cluster_name`]: cluster, ...own } }];
}

async function askForOsdPool(asker: Prompter, isNew: boolean): Promise<Values> {
  const name = await asker.text(`Name of the ${isNew ? '' : 'existing '}OSD storage pool`, {
    byDefault: 'muster',
    check: matching(/^[A-Za-z0-9][\w.-]{0,63}$/, 'muster'),
  });
  if (!isNew) return { 'ceph.osd.pool_name': name, 'ceph.osd.force_reuse': 'true' };
  const groups = await asker.text('Number of placement groups', {
    byDefault: '32',
    check: matching(/^[1-9]\d{0,3}$/, '32'),
  });
  return { 'ceph.osd.pool_name': name, 'ceph.osd.pg_num': groups };
}

async function askForCephfsPath(asker: Prompter): Promise<Values> {
  const check = matching(/^[A-Za-z0-9][\w.-]*(\/\w[\w.-]*)*$/, 'cephfs/muster');
  return { 'cephfs.path': await asker.text('Name of the CEPHFS volume, and a path in it', { check }) };
}

function checkAbsolute(path: string): string | undefined {
  return path.startsWith('/') ? undefined : 'write an absolute path, such as /srv/muster';
}

function matching(pattern: RegExp, example: string): (text: string) => string | undefined {
  return (text) => (pattern.test(text) ? undefined : `write something like ${example}`);
}
