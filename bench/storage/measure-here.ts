import { mkdir, rm } from 'node:fs/promises';

import { describeTestDirectory } from '../../scripts/lab/checkout.ts';
import { runCommand } from '../../scripts/lab/run-command.ts';
import { buildBenchImage } from '../systems/build-bench-image.ts';
import { startLxdDaemons } from '../systems/lxd-daemons.ts';
import { openLxdSystem } from '../systems/lxd-system.ts';
import { startMuster } from '../systems/muster-system.ts';
import { timeoutMs } from '../systems/system.ts';
import { measureDriver } from './measure-driver.ts';
import { image, type Order, type Row } from './order.ts';
import { printLogged, type TimedWork } from './profile.ts';

/** Two clusters of two members, on this machine's own kernel. */
export async function measureHere(
  { drivers, megabytes, samples, isProfiled }: Order,
  keep: (rows: readonly Row[]) => void,
): Promise<void> {
  await using cleanUp = new AsyncDisposableStack();
  const directory = describeTestDirectory('bench-images');
  await rm(directory, { recursive: true, force: true });
  await mkdir(directory);
  cleanUp.defer(() => rm(directory, { recursive: true }));
  const ours = cleanUp.use(await startMuster(2, isProfiled ? ['--log-level', 'debug'] : []));
  await ours.addPools();
  const theirs = await openLxdSystem(cleanUp.use(await startLxdDaemons(2)), ours.endpoint);
  const imageFile = await buildBenchImage(directory, megabytes);
  for (const system of [ours, theirs]) await system.addImage(image, imageFile);
  const logFiles = ours.members.map(({ logFile }) => logFile);
  const trial = {
    ours,
    theirs,
    samples,
    profile: isProfiled ? (work: TimedWork) => printLogged(logFiles, work) : undefined,
    prepareTransfers: () => Promise.resolve({ member: 'n2' }),
    // Of all file systems: LXD's btrfs is mounted where only LXD sees it.
    settle: () => runCommand('sync', [], { timeoutMs }),
  };
  for (const driver of drivers) keep(await measureDriver({ ...trial, driver }));
}
