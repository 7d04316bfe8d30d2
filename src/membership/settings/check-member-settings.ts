import { existsSync } from 'node:fs';
import { isIP } from 'node:net';
import { networkInterfaces } from 'node:os';
import {
  hostSettingConditions,
  settingsCondition,
  withSettingProblems,
} from '../../api/cluster/settings-applied.ts';
import { findCondition } from '../../api/conditions.ts';
import type { Member } from '../../api/generated/member.ts';
import { clusterGroups, clusters, members } from '../../api/generated/resources.ts';
import { clusterName } from '../../api/names.ts';
import { findCpuBaseline } from '../../api/placement/live-move.ts';
import { viewStore } from '../../apiserver/admission/store-view.ts';
import { canonicalIp } from '../../base/net/canonical-ip.ts';
import { createLocalRunner } from '../../base/run-local-program.ts';
import {
  findCpuProblems,
  findMemberSettingProblems,
} from '../../reconcilers/member/find-setting-problems.ts';
import { commit } from '../../runtime/commit.ts';
import { createInformer } from '../../runtime/create-informer.ts';
import { createChangePredicate, hasSpecChanged } from '../../runtime/what-changed.ts';
import { createWorkQueue, type WorkResult } from '../../runtime/work-queue.ts';
import { chooseRecheckMs, settingsManager, type SettingsDeps } from './check-cluster-settings.ts';

interface MemberSettingsDeps extends SettingsDeps {
  readonly memberName: string;
  /** A simulated member does not use the devices, addresses and programs of its host. */
  readonly isSimulated: boolean;
}

const hasOtherInputs = createChangePredicate(({ spec, status }: Member) => [
  spec,
  status?.update,
  findCondition(status, 'WatchdogArmed')?.message,
]);

/** Runs on every member. Reports the settings that cannot work on its host, before anything depends on them. */
export async function checkMemberSettings(deps: MemberSettingsDeps, signal: AbortSignal): Promise<void> {
  const { clusterApi, clock, isSimulated, memberName, store } = deps;
  const own = createInformer(members, { ...deps, scope: { fieldSelector: `metadata.name=${memberName}` } });
  const cluster = createInformer(clusters, deps);

  async function handle(name: string, until: AbortSignal): Promise<WorkResult | undefined> {
    const baseline = isSimulated ? undefined : findCpuBaseline(cluster.get(clusterName), own.get(name));
    const help = baseline === undefined ? undefined : await readCpuHelp();
    const stored = own.get(name);
    if (stored === undefined) return undefined;
    const ofCpu = baseline === undefined || help === undefined ? [] : findCpuProblems(baseline, help);
    const problems = findMemberSettingProblems(stored, {
      hasGroup: (group) => viewStore(store).get(clusterGroups, { name: group }) !== undefined,
      hasDevice: (path) => isSimulated || existsSync(path),
      hasAddress: (ip) => isSimulated || hasAddress(ip),
    });
    const checked = withSettingProblems(stored, settingsCondition, problems, clock.now());
    const draft = withSettingProblems(checked, hostSettingConditions.cpuBaselines, ofCpu, clock.now());
    await commit(clusterApi, { resource: members, stored, draft, fieldManager: settingsManager }, until);
    return { recheckMs: chooseRecheckMs([...problems, ...ofCpu]) };
  }

  const queue = createWorkQueue({ ...deps, name: 'member settings', workers: 1, deadlineMs: 60_000, handle });
  own.subscribe((change) => {
    if (hasOtherInputs(change)) queue.add(memberName);
  });
  cluster.subscribe((change) => {
    if (hasSpecChanged(change)) queue.add(memberName);
  });
  own.start(signal);
  cluster.start(signal);
  await queue.run(signal);
}

/** Returns undefined on a host without QEMU, which runs no VMs. */
function readCpuHelp(): Promise<string | undefined> {
  return createLocalRunner()('qemu-system-x86_64', ['-cpu', 'help'], 10_000).catch(() => undefined);
}

function hasAddress(ip: string): boolean {
  const own = Object.values(networkInterfaces()).flatMap((entries) => entries ?? []);
  return isIP(ip) !== 0 && own.some(({ address }) => address === canonicalIp(ip));
}
