import { readdir, readFile, rm } from 'node:fs/promises';
import path from 'node:path';

import { removeCgroup } from '../../src/hostagent/cgroup/cgroup-places.ts';
import { leaseDirectoryOf } from '../../src/hostagent/lease/lease-directory.ts';
import { findCgroups } from './find-cgroups.ts';
import { listNamespaces } from './host-network.ts';
import { listLoopDevicesBelow } from './loop-devices.ts';
import { onHostOf } from './member-process.ts';
import { endProcess, findProcessesIn, findProcessesOf } from './processes.ts';
import { tryCommand } from './run-command.ts';
import { describeNamespacePrefix, type LabMember, type LabSpec } from './spec.ts';
import { recordShutdown } from '../../src/hostagent/shutdown/host-boot.ts';
import { buildHostAgentPaths } from '../../src/hostagent/shared/host-agent-paths.ts';
import { isAccessible } from '../../src/base/is-accessible.ts';

// Where the host agent keeps its containers, inside the data directory.
const instancesDirectory = 'instances';

/** What a host does when it shuts down: its instances get a moment to stop, then they are ended. */
export async function stopInstances(member: LabMember): Promise<void> {
  const lxcPath = path.join(member.dataDirectory, instancesDirectory);
  const containers = await readdir(lxcPath, { withFileTypes: true }).catch(() => []);
  await Promise.all(
    containers
      .filter((entry) => entry.isDirectory())
      .map((entry) => stopContainer(member, lxcPath, entry.name)),
  );
  const { records } = buildHostAgentPaths(member.dataDirectory);
  if (await isAccessible(records)) await recordShutdown(records);
}

async function stopContainer(member: LabMember, lxcPath: string, name: string): Promise<void> {
  const [command, ...args] = onHostOf(member, ['lxc-stop', '-P', lxcPath, '-n', name, '-t', '3']);
  // A container that does not run is an error for lxc-stop and success for us.
  await tryCommand(command, args, { timeoutMs: 15_000 });
}

/**
 * Ends what members that were killed left running: container monitors, dnsmasq, helpers. Such a process
 * either names the lab's directory in its command line or lives in one of its namespaces.
 */
export async function removeHostLeftovers(spec: LabSpec, members: readonly LabMember[]): Promise<void> {
  // The disks on Ceph and NFS. They go first, because their files vanish with the processes that serve them.
  for (const device of listLoopDevicesBelow(spec.directory))
    await tryCommand('losetup', ['--detach', device]);
  const namespaces = (await listNamespaces()).filter((name) =>
    name.startsWith(describeNamespacePrefix(spec)),
  );
  const inside = await Promise.all(namespaces.map(findProcessesIn));
  const processes = [...(await findProcessesOf(spec.directory)), ...inside.flat()];
  await Promise.all(processes.map((identity) => endProcess(identity, 2_000)));
  for (const { dataDirectory } of members) {
    await rm(leaseDirectoryOf(path.join(dataDirectory, instancesDirectory)), {
      recursive: true,
      force: true,
    });
    for (const cgroup of await findCgroups(path.join(dataDirectory, instancesDirectory)))
      await removeCgroup(cgroup);
  }
  for (const mountPoint of await listMountsBelow(spec.directory))
    await tryCommand('umount', ['-l', mountPoint]);
}

/** Deepest first, so that they can be unmounted in order. */
async function listMountsBelow(directory: string): Promise<string[]> {
  const mounts = await readFile('/proc/self/mounts', 'utf8');
  return mounts
    .split('\n')
    .map((line) => line.split(' ')[1] ?? '')
    .filter((mountPoint) => mountPoint.startsWith(`${directory}/`))
    .toSorted((a, b) => b.length - a.length);
}
