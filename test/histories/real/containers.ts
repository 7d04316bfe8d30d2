// What the containers of real members do and see.
import { globSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import path from 'node:path';

import { onHostOf } from '../../../scripts/lab/member-process.ts';
import { identifyProcess, isAlive, type ProcessIdentity } from '../../../scripts/lab/processes.ts';
import { tryCommand } from '../../../scripts/lab/run-command.ts';
import type { LabMember } from '../../../scripts/lab/spec.ts';
import type { Instance } from '../../../src/api/generated/instance.ts';
import { deviceId } from '../../../src/api/instance/device-names.ts';
import { buildHostAgentPaths } from '../../../src/hostagent/shared/host-agent-paths.ts';
import { readLxcState } from '../../../src/hostagent/instance/lxc/lxc-state.ts';
import { volumeIdOf } from '../../../src/hostagent/shared/volume-id.ts';
import type { TestCluster } from '../../support/cluster.ts';
import type { Run } from '../../support/runs/find-overlaps.ts';
import { grantedPath } from '../scene.ts';
import { logFile, members, type Guest, type Mount } from '../world.ts';
import { poolsOf } from './pool-disks.ts';

const tickMs = 10;
const accessMs = 20_000;

// The shell stays in the directory whose mount it has checked, whatever is mounted or unmounted meanwhile. The first newline
// ends a record that a full pool has cut short.
const accessScript = `cd "$1"; exec 3<.
id=$(sed -n 's/^mnt_id:\\s*//p' /proc/self/fdinfo/3)
grep -q "^$id [^ ]* [^ ]* [^ ]*/$2[^ ]*/rootfs $1 " /proc/self/mountinfo
if [ -n "$3" ]; then printf '\\n%s' "$3" >>${logFile}; sync ${logFile} .; fi
if [ -e ${logFile} ]; then cat ${logFile}; fi`;

export function findHost({ lab }: TestCluster, member: string): LabMember {
  return lab.member(Number(member.slice(1)));
}

/** The kernel tells what runs. The agent's file only has the pid, and lacks it while the start is unconfirmed. */
async function findInit(host: LabMember, { name, fromMs }: Run): Promise<ProcessIdentity | undefined> {
  const state = await readLxcState(path.join(buildHostAgentPaths(host.dataDirectory).instances, name));
  const init = state?.init && (await identifyProcess(state.init.pid));
  return Number(init?.startTicks) * tickMs === fromMs ? init : undefined;
}

export async function append(
  cluster: TestCluster,
  { instance, path: at, volume }: Mount,
  line: string,
): Promise<string | undefined> {
  const run = cluster.runs.listRunning().find(({ uid }) => uid === instance.metadata.uid);
  if (run === undefined) return undefined;
  const host = findHost(cluster, run.member);
  const init = await findInit(host, run);
  if (init === undefined) return undefined;
  const container = ['-P', buildHostAgentPaths(host.dataDirectory).instances, '-n', run.name];
  const shell = ['/bin/sh', '-ec', accessScript, 'sh', at, volume ? volumeIdOf(volume) : '', line];
  const [program, ...args] = onHostOf(host, ['lxc-attach', ...container, '--clear-env', '--', ...shell]);
  const { code, stdout } = await tryCommand(program, args, { timeoutMs: accessMs });
  // If the same first process still runs, the name has led to no other container.
  return code === 0 && (await isAlive(init)) ? stdout : undefined;
}

export function listGuests(cluster: TestCluster): Promise<readonly Guest[]> {
  return Promise.all(
    cluster.runs.listRunning().map(async (run) => {
      const host = findHost(cluster, run.member);
      const mounts = await readMounts(host, await findInit(host, run));
      return { member: run.member, name: run.name.replace(/^[^_]+_/, ''), mounts };
    }),
  );
}

/** The kernel names a mount's directory relative to its file system, and appends `//deleted` if it was removed. */
async function readMounts(host: LabMember, init: ProcessIdentity | undefined): Promise<Guest['mounts']> {
  const text = init && (await readFile(`/proc/${init.pid}/mountinfo`, 'utf8').catch(() => ''));
  const mounts = new Map<string, string>();
  for (const line of text?.split('\n') ?? []) {
    const [root = '', at = ''] = line.split(' ').slice(3);
    if (at === grantedPath) mounts.set(at, root);
    else if (/\/rootfs(\/\/deleted)?$/.test(root)) mounts.set(at, poolsOf(host) + root);
  }
  return mounts;
}

/** dnsmasq's file with an address is named after the NIC, so the instances are needed to tell whose it is. */
export function listDefined({ lab }: TestCluster, instances: readonly Instance[]): readonly string[] {
  const owners = new Map(
    instances.map(({ metadata }) => [deviceId(metadata.uid ?? '', 'eth0'), metadata.name]),
  );
  return members.flatMap((member) => {
    const cwd = path.join(lab.spec.directory, member);
    const defined = globSync('instances/*/state.json', { cwd }).map((file) => file.split('/')[1]);
    const nics = globSync('networks/*/hosts/*', { cwd }).map((file) => path.basename(file));
    const addressed = nics.map((nic) => `the address of _${owners.get(nic) ?? nic}`);
    return [...defined, ...addressed].map((what) => `${member}: ${what}`);
  });
}
