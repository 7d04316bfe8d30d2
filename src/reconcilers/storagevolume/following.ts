import type { Instance } from '../../api/generated/instance.ts';
import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import { moveIncludesVolume, isHandedOver } from '../../api/placement/move.ts';
import { readyCondition, reportCondition } from '../../api/report-condition.ts';
import type { Draft } from '../draft.ts';
import { settled, type Step } from '../step.ts';

export interface FollowMovedInstanceDeps {
  /** Returns the instances that use the volume. */
  readonly listInstances: () => readonly Instance[];
  /** Looks up an instance in the volume's namespace. */
  readonly getInstance: (name: string) => Instance | undefined;
  readonly nowMs: () => number;
}

/** Reassigns a volume when the instance that carries it is handed over. The instance's handover is the deciding write. */
export const followMovedInstanceStep: Step<Draft<StorageVolume>, FollowMovedInstanceDeps> = {
  run(draft, { listInstances, getInstance, nowMs }) {
    const { status } = draft;
    // The carrying instance is also looked up by name, because the volume may have been detached from it since the handover.
    const known = status.move?.instance === undefined ? undefined : getInstance(status.move.instance);
    const carrier = [known, ...listInstances()].find((one) => moveIncludesVolume(one?.status?.move, draft));
    const move = carrier?.status?.move;
    if (carrier !== undefined || status.move?.instance !== undefined) delete status.move;
    if (carrier === undefined || move === undefined) return settled;
    if (isHandedOver(move)) reassignVolumeToMember(draft, move.to, nowMs());
    else status.move = { instance: carrier.metadata.name, to: move.to };
    return settled;
  },
};

export function reassignVolumeToMember(
  { metadata, status }: Draft<StorageVolume>,
  member: string,
  nowMs: number,
): void {
  status.member = member;
  status.epoch = (status.epoch ?? 0) + 1;
  // `Ready` is reset here, so that a later true value comes from the target. That value makes the source delete its copy.
  const conditionText = { status: 'False', reason: 'Moving', message: `moving to member ${member}` } as const;
  reportCondition(metadata, status, readyCondition, conditionText, nowMs);
}
