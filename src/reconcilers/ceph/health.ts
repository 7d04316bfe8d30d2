import type { CephCluster } from '../../api/generated/ceph-cluster.ts';
import type { Member } from '../../api/generated/member.ts';
import type { Draft } from '../draft.ts';
import { isOnline } from '../member/availability.ts';
import { blocked, settledFalse, type Step } from '../step.ts';
import { findValidCephStatus, type CephDeps } from './ceph-view.ts';

type CephStep = Step<Draft<CephCluster>, CephDeps>;

const warningsShown = 5;

export const redundantConditionStep: CephStep = {
  condition: 'Redundant',
  isBookkeeping: true,
  run({ status: { report: { copies = 0, failureDomain, monitors = [] } = {} } }) {
    if (copies < 3 || failureDomain !== 'Member') {
      const message = `it keeps ${copies} of the 3 copies on different members that are needed to survive the loss of one`;
      return settledFalse(
        'FewCopies',
        failureDomain === 'Member' ? message : 'all copies of some data may be on one member',
      );
    }
    if (monitors.length < 3) return settledFalse('FewMonitors', `it has ${monitors.length} of 3 monitors`);
    return { kind: 'settled', message: `${copies} copies on different members, and 3 monitors` };
  },
};

export const healthyConditionStep: CephStep = {
  condition: 'Healthy',
  run(draft, { listDisks, listMembers }) {
    const report = findValidCephStatus(draft);
    if (report === undefined) return settledFalse('NoAnswer', explainSilence(draft, listMembers()));
    const { data, refusal, warnings = [], osds = [] } = report;
    const known = new Set(listDisks().map(({ metadata }) => metadata.uid));
    const all = [
      ...warnings,
      ...(refusal === undefined ? [] : [refusal]),
      // Ceph stops warning about an OSD that is down once its data has been moved elsewhere.
      ...osds.filter(({ state }) => state === 'Down').map(({ id }) => `osd.${id} is down`),
      ...osds.filter(({ uid }) => !known.has(uid)).map(({ id }) => `osd.${id} has no CephDisk`),
      ...listMembers().filter(isOnline).flatMap(listHealthProblems),
    ];
    if (all.length > 0) return settledFalse('Warning', all.slice(0, warningsShown).join('; '));
    if (data !== 'Clean') return settledFalse('Moving', 'data is moving between disks');
    // Ceph takes some seconds to notice that a daemon is down, so the members' reports are checked too.
    const daemons = listMembers()
      .filter(isOnline)
      .flatMap(({ status }) => status?.ceph?.daemons ?? []);
    const starting = draft.status.restart ?? daemons.find(({ state }) => state === 'Starting')?.name;
    if (starting !== undefined) return settledFalse('Starting', `${starting} is being started`);
    const waiting = draft.status.monitors?.find(({ outSince }) => outSince !== undefined);
    if (waiting !== undefined)
      return settledFalse('MonitorJoins', `monitor ${waiting.name} is not in the quorum yet`);
    return { kind: 'settled', message: '' };
  },
};

export const readyConditionStep: CephStep = {
  condition: 'Ready',
  run(draft, { listMembers }) {
    const report = findValidCephStatus(draft);
    if (report === undefined) return blocked('NoAnswer', explainSilence(draft, listMembers()));
    const { osds = [], quorum = [], copies, data, fileSystem } = report;
    const up = osds.filter(({ state }) => state === 'Up').length;
    if (up === 0 || copies === undefined) return blocked('NoDisks', 'waiting for a CephDisk to be up');
    if (data === 'Inactive') return blocked('Inactive', 'some of its data is unavailable');
    if (draft.spec.fileSystem === true && fileSystem !== true)
      return blocked('NoFileSystem', 'waiting for a metadata server');
    return { kind: 'settled', message: `monitors: ${quorum.length}, disks: ${up}` };
  },
};

function listHealthProblems({ metadata: { name }, status }: Member): readonly string[] {
  const { message, daemons = [] } = status?.ceph ?? {};
  const failed = daemons.filter(({ state }) => state === 'Failed');
  return [
    ...(message === undefined ? [] : [`${name}: ${message}`]),
    ...failed.map((daemon) => `${daemon.name} on ${name} has failed: ${daemon.message ?? ''}`),
  ];
}

function explainSilence({ status }: Draft<CephCluster>, members: readonly Member[]): string {
  const [trouble] = members.filter(isOnline).flatMap(listHealthProblems);
  if (status.founded !== true) return trouble ?? 'waiting for its first monitor';
  if (status.keeper === undefined) return 'no member with a monitor is online';
  return status.report?.problem ?? `waiting for a report from ${status.keeper}`;
}
