import { randomBytes } from 'node:crypto';
import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { findCondition, isTrue } from '../../api/conditions.ts';
import { isMemberFailing } from '../../api/cluster/member-state.ts';
import type { Instance, InstanceSpec } from '../../api/generated/instance.ts';
import type { Member } from '../../api/generated/member.ts';
import { instances } from '../../api/generated/resources.ts';
import { resourcePath } from '../../api/resource.ts';
import { describeError } from '../../base/describe-error.ts';
import { sendStreamingRequest } from '../../runtime/send-streaming-request.ts';
import { deleteTemporaryObject } from '../../runtime/delete-temporary-object.ts';
import { watchUntil } from '../../runtime/watch-until.ts';
import type { ClusterConnection } from '../shared/cluster-connection.ts';
import { measureDisk } from '../import/backup.ts';
import { upload } from '../import/upload.ts';
import { getInstance } from '../instance/shared/instance-access.ts';
import { openProgressLine } from '../shared/progress-line.ts';
import { bad, good, warning, type Finding } from './finding.ts';
import { buildTestDisk, serialOutputMarkers } from './test-guest.ts';

type Firmware = 'BIOS' | 'UEFI';

const stepMs = 180_000;
/** The time limit for all four steps: the import, the boot, the move and the deletion. */
export const vmSmokeTestTimeoutMs = 4 * stepMs;
const leastRounds = 5;

/**
 * Returns the member that boots the VM, and a member with the same accelerator to move it to. The first is this host's
 * member if it has one, and otherwise preferably a member with KVM.
 */
export function chooseMembers(members: readonly Member[], ownName?: string): readonly Member[] {
  const able = members
    .filter(({ spec, status }) => status?.virtualMachines && isTrue(status, 'Online') && !spec.evacuated)
    .filter((member) => !isMemberFailing(member))
    .toSorted(
      (a, b) => Number(b.status?.virtualMachines === 'kvm') - Number(a.status?.virtualMachines === 'kvm'),
    );
  const isOwn = ({ metadata }: Member): boolean => metadata.name === ownName;
  const source = members.some(isOwn) ? able.find(isOwn) : able[0];
  const target = able.find(
    (one) => one !== source && one.status?.virtualMachines === source?.status?.virtualMachines,
  );
  return [source, source && target].filter((one) => one !== undefined);
}

/** Boots a tiny VM with the default profile, moves it live, and deletes it. `interrupt` ends all but the deletion. */
export async function runVmSmokeTest(
  connection: ClusterConnection,
  [source, target]: readonly Member[],
  firmware: Firmware,
  interrupt: AbortSignal,
): Promise<readonly Finding[]> {
  if (source === undefined) {
    const help = 'restore or start the member, or install qemu-system-x86, qemu-utils and ovmf on it';
    return [bad('VM boot', 'not tried: the member is evacuated, offline or without QEMU', help)];
  }
  const name = `doctor-${randomBytes(3).toString('hex')}`;
  const findings: Finding[] = [];
  const attempt = async (subject: string, step: (trial: Trial) => Promise<Finding>): Promise<boolean> => {
    using progress = openProgressLine();
    progress.show(`Trying: ${subject}`);
    const signal = AbortSignal.any([interrupt, AbortSignal.timeout(stepMs)]);
    const help = `see the Events of ${name} in "kubectl get events", and the member's log`;
    const finding = await step({ ...connection, name, signal }).catch((error: unknown) =>
      interrupt.aborted
        ? bad(subject, 'interrupted', 'run it again')
        : bad(subject, describeError(error), help),
    );
    findings.push(finding);
    return finding.state !== 'bad';
  };
  if (await attempt('VM boot', (trial) => boot(trial, source, firmware))) {
    const message = `not tried: no other member is online, not evacuated, and runs VMs with ${source.status?.virtualMachines ?? ''}`;
    if (target === undefined) findings.push({ subject: 'VM live move', state: 'unknown', message });
    else await attempt('VM live move', (trial) => moveLive(trial, target.metadata.name));
  }
  await remove({ ...connection, name, signal: AbortSignal.timeout(stepMs) }).catch((error: unknown) =>
    findings.push(warning('VM cleanup', describeError(error), `run "muster delete --force ${name}"`)),
  );
  return findings;
}

interface Trial extends ClusterConnection {
  readonly name: string;
}

async function boot(
  trial: Trial,
  { metadata: { name: member }, status }: Member,
  firmware: Firmware,
): Promise<Finding> {
  const spec: InstanceSpec = {
    type: 'virtual-machine',
    image: 'import',
    running: false,
    description: 'A test of "muster doctor --vm".',
    resources: { cpus: 1, memory: '256MiB' },
    // The test guest's UEFI application is not signed.
    security: { secureBoot: false },
    ...(firmware === 'BIOS' && { boot: { firmware } }),
    migration: { stateful: true },
    placement: { member },
  };
  const disk = await measureDisk(() => Readable.from([buildTestDisk()]), 0, trial.signal);
  const subject = { instance: { name: trial.name, spec } };
  await upload(trial, subject, { disk, snapshots: [] }, { isAtomic: true, isQuiet: true });
  const startMs = performance.now();
  await patch(trial, { running: true });
  await awaitRounds(trial);
  const message = `a ${firmware} guest booted on ${member} and used its disk after ${secondsSince(startMs)} s`;
  if (status?.virtualMachines === 'kvm') return good('VM boot', `${message}, under KVM`);
  const help = 'enable virtualization in the firmware of the host, and load kvm_intel or kvm_amd';
  return warning('VM boot', `${message}, but emulated: the member has no usable KVM`, help);
}

async function moveLive(trial: Trial, member: string): Promise<Finding> {
  const startMs = performance.now();
  await patch(trial, { placement: { member } });
  await waitForVm(trial, ({ status }) => {
    const { message, result } = status?.lastMove ?? {};
    const placed = findCondition(status, 'Placed');
    if (placed?.reason === 'CannotMove') throw new Error(placed.message);
    if (result !== undefined && result !== 'Moved') throw new Error(message);
    return result === 'Moved';
  });
  const seconds = secondsSince(startMs);
  // A guest that had rebooted would fail, because the counter on its disk is no longer at its initial value.
  await awaitRounds(trial);
  return good('VM live move', `the guest moved to ${member} in ${seconds} s, and lost no write`);
}

/** The log comes from the VM's current member. */
function awaitRounds(trial: Trial): Promise<void> {
  const path = `${resourcePath(instances, trial)}/log`;
  return waitForVm(trial, async ({ status }) => {
    if (!isTrue(status, 'Running')) return false;
    const log = await text(await sendStreamingRequest(trial.endpoint, { method: 'GET', path }, trial.signal));
    if (log.includes(serialOutputMarkers.bad))
      throw new Error('the guest did not read back what it had written to its disk');
    return log.split(serialOutputMarkers.good).length > leastRounds;
  });
}

async function waitForVm(
  trial: Trial,
  isDone: (seen: Instance) => Promise<boolean> | boolean,
): Promise<void> {
  let said = '';
  try {
    await watchUntil(trial, instances, trial, async (found) => {
      const seen = found ?? (await getInstance(trial, trial.name));
      const ready = findCondition(seen.status, 'Ready');
      said = isTrue(seen.status, 'Running')
        ? 'the VM runs, but its guest does not respond'
        : (ready?.message ?? '');
      if (ready?.reason === 'Failed' || isTrue(seen.status, 'Stalled')) throw new Error(ready?.message);
      return (await isDone(seen)) || undefined;
    });
  } catch (error) {
    if (!trial.signal.aborted) throw error;
    throw new Error(`not done after ${stepMs / 1_000} s: ${said}`, { cause: error });
  }
}

function patch({ clusterApi, name, namespace, signal }: Trial, spec: object): Promise<unknown> {
  return clusterApi.mergePatch(instances, { name, namespace }, { spec }, {}, signal);
}

async function remove(trial: Trial): Promise<void> {
  await deleteTemporaryObject(trial.clusterApi, instances, { name: trial }, trial.signal);
  await watchUntil(trial, instances, trial, (seen) => seen === undefined || undefined);
}

function secondsSince(startMs: number): string {
  return ((performance.now() - startMs) / 1_000).toFixed(1);
}
