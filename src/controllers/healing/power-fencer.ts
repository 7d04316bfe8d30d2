import type { FenceDevice } from '../../api/generated/fence-device.ts';
import type { Member } from '../../api/generated/member.ts';
import { members } from '../../api/generated/resources.ts';
import { findOutageStartTime } from '../../api/healing/outage.ts';
import { describeError } from '../../base/describe-error.ts';
import { findUnusableReason, groupFenceDevices } from '../../reconcilers/healing/fence-groups.ts';
import type { ClusterReader } from '../../runtime/cluster-api.ts';
import type { ControllerTools } from '../controller.ts';
import type { FenceAgents } from './fence-agents.ts';
import { powerOffFenceDeviceGroup } from './power-off-fence-device-group.ts';

/** Powers hosts off in the background, because a fence device may take a minute to fail. */
export interface PowerFencer {
  /** Returns the state for the member's current outage, and starts or retries the power-off when it is due. */
  ensure(member: Member): PowerFenceResult;
}

/** Empty during the first attempt, and for a member without a fence device. */
export interface PowerFenceResult {
  readonly switchedOffBy?: string;
  readonly problem?: string;
}

export interface PowerFencerDeps extends Pick<ControllerTools, 'clock' | 'events'>, FenceAgents {
  readonly clusterApi: Pick<ClusterReader, 'get'>;
  readonly devicesOf: (member: string) => readonly FenceDevice[];
}

const retryMs = 15_000;

export function createPowerFencer(deps: PowerFencerDeps, signal: AbortSignal): PowerFencer {
  const { clock, devicesOf } = deps;
  const tries = new Map<
    string,
    { readonly outage: string | undefined; cut: PowerFenceResult; dueMs: number }
  >();
  return {
    ensure(member) {
      const { name } = member.metadata;
      if (devicesOf(name).length === 0) return {};
      const outage = findOutageStartTime(member);
      const known = tries.get(name);
      const own =
        known !== undefined && known.outage === outage ? known : { outage, cut: {}, dueMs: -Infinity };
      tries.set(name, own);
      if (own.dueMs <= clock.monotonicMs()) {
        own.dueMs = Infinity;
        void cutPower(deps, member, signal).then((cut) => {
          own.cut = cut;
          if (cut.switchedOffBy === undefined) own.dueMs = clock.monotonicMs() + retryMs;
        });
      }
      return own.cut;
    },
  };
}

/** Powers the host off with the first device or group that works, in name order. */
async function cutPower(
  deps: PowerFencerDeps,
  member: Member,
  signal: AbortSignal,
): Promise<PowerFenceResult> {
  const { clusterApi, devicesOf, events } = deps;
  const problems: string[] = [];
  for (const group of groupFenceDevices(devicesOf(member.metadata.name))) {
    const names = group.map(({ metadata }) => metadata.name).join(', ');
    try {
      const unusable = findUnusableReason(group);
      if (unusable !== undefined) throw new Error(unusable);
      // This read fails on a leader that is itself cut off, which therefore powers no host off.
      const current = await clusterApi.get(members, { name: member.metadata.name }, signal);
      if (current === undefined || findOutageStartTime(current) !== findOutageStartTime(member)) return {};
      await powerOffFenceDeviceGroup(deps, group, signal);
      const who = group.length === 1 ? `fence device ${names} reports` : `fence devices ${names} report`;
      events.record(member, 'Warning', 'SwitchedOff', `${who} that its host is off`);
      return { switchedOffBy: names };
    } catch (error) {
      problems.push(describeError(error));
    }
  }
  return { problem: problems.join('; ') };
}
