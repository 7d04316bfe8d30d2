import { readFile, rm } from 'node:fs/promises';

import { findCgroups } from '../../../scripts/lab/find-cgroups.ts';
import { ensureMemberNetwork } from '../../../scripts/lab/host-network.ts';
import {
  findProcessesIn,
  findProcessesOf,
  identifyProcess,
  sendSignal,
  waitUntilGone,
  type ProcessIdentity,
} from '../../../scripts/lab/processes.ts';
import { runCommand, tryCommand } from '../../../scripts/lab/run-command.ts';
import { describeHub, type LabMember, type LabSpec } from '../../../scripts/lab/spec.ts';
import { removeCgroup } from '../../../src/hostagent/cgroup/cgroup-places.ts';
import { buildHostAgentPaths } from '../../../src/hostagent/shared/host-agent-paths.ts';
import { leaseDirectoryOf } from '../../../src/hostagent/lease/lease-directory.ts';
import { recordShutdown } from '../../../src/hostagent/shutdown/host-boot.ts';
import { eventually } from '../../support/eventually.ts';
import { poolsOf } from './pool-disks.ts';

const endMs = 30_000;

/**
 * Kills musterd, its database, its guard and its containers, and drops what the kernel holds for them: cgroups, leases,
 * mounts and the network, whose link stays down. Unlike a real host, it keeps the writes that were not flushed.
 */
export async function cutPower(spec: LabSpec, host: LabMember): Promise<void> {
  const { instances, records } = buildHostAgentPaths(host.dataDirectory);
  await killProcesses(host);
  for (const cgroup of await findCgroups(instances))
    await eventually('an empty cgroup', endMs, () => removeCgroup(cgroup));
  await rm(leaseDirectoryOf(instances), { recursive: true, force: true });
  const mounts = (await readFile('/proc/self/mounts', 'utf8')).split('\n').map((line) => line.split(' ')[1]);
  for (const at of mounts.toReversed())
    if (at?.startsWith(`${host.dataDirectory}/`) === true && at !== poolsOf(host))
      await tryCommand('umount', ['--lazy', at]);
  // The kernel's boot ID stays, so the agent learns of the boot in the same way as after a soft reboot.
  await recordShutdown(records);
  await replaceNetwork(spec, host);
}

export async function setLink({ namespace }: LabMember, state: 'down' | 'up'): Promise<void> {
  await runCommand('ip', ['-n', namespace, 'link', 'set', 'eth0', state]);
}

/** All are stopped first, so that none sees another one end. */
async function killProcesses(host: LabMember): Promise<void> {
  for (let all = await listProcesses(host); all.length > 0; all = await listProcesses(host)) {
    for (const signal of ['SIGSTOP', 'SIGKILL'] as const)
      for (const one of all) await sendSignal(one, signal);
    // A frozen process ends only once it is thawed.
    await forCgroupFiles(host, 'freezer.state', ['sh', '-c', 'for f; do echo THAWED >"$f"; done', 'sh']);
    for (const one of all)
      if (!(await waitUntilGone(one, endMs)))
        throw new Error(`process ${one.pid} of ${host.name} does not end`);
  }
}

async function listProcesses(host: LabMember): Promise<readonly ProcessIdentity[]> {
  const pids = new Set((await forCgroupFiles(host, 'cgroup.procs', ['cat'])).split('\n').filter(Boolean));
  const contained = await Promise.all([...pids].map((pid) => identifyProcess(Number(pid))));
  return [
    ...(await findProcessesIn(host.namespace)),
    ...(await findProcessesOf(host.dataDirectory)),
    ...contained.filter((one) => one !== undefined),
  ];
}

/** Runs the command on the files of that name in the cgroups of the host's containers, and returns its output. */
async function forCgroupFiles(host: LabMember, name: string, command: readonly string[]): Promise<string> {
  const cgroups = await findCgroups(buildHostAgentPaths(host.dataDirectory).instances);
  if (cgroups.length === 0) return '';
  return (await tryCommand('find', [...cgroups, '-name', name, '-exec', ...command, '{}', '+'])).stdout;
}

async function replaceNetwork(spec: LabSpec, host: LabMember): Promise<void> {
  const shown = await runCommand('ip', ['-n', host.namespace, '-json', 'link', 'show', 'eth0']);
  const [{ address }] = JSON.parse(shown) as [{ readonly address: string }];
  // The kernel removes the links of a deleted namespace only some time later.
  await runCommand('ip', ['-n', describeHub(spec).namespace, 'link', 'delete', host.name]);
  await runCommand('ip', ['netns', 'delete', host.namespace]);
  await ensureMemberNetwork(spec, host);
  await runCommand('ip', ['-n', host.namespace, 'link', 'set', 'eth0', 'down', 'address', address]);
}
