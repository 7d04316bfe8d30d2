import type { MemberStatusUpdate } from '../../api/generated/member.ts';

/** Stored on the host, because an update restarts musterd and must reboot only once. */
export interface UpdateRecord extends MemberStatusUpdate {
  /** The boot in which this state was reached. */
  readonly bootId: string;
}

export type UpdateRun =
  | { readonly state: 'Absent' | 'Running' | 'Succeeded' }
  | { readonly state: 'Failed'; readonly message: string };

export interface UpdateFacts {
  readonly request: string;
  readonly record: UpdateRecord | undefined;
  readonly bootId: string;
  readonly run: UpdateRun;
  readonly isEvacuated: boolean;
  readonly needsReboot: boolean;
  /** Why the cluster cannot currently do without this host. */
  readonly obstacle: string | undefined;
}

/**
 * An update is recorded after it starts, as repeating it is harmless. A reboot is recorded first, so that it never repeats.
 */
export type UpdatePlan =
  { readonly act?: 'reboot' | 'update'; readonly record: UpdateRecord } | { readonly wait: string };

export function planUpdate(facts: UpdateFacts): UpdatePlan {
  const { request, record, bootId, run, isEvacuated } = facts;
  if (record?.request !== request) {
    if (!isEvacuated) return { wait: 'waiting until the member is evacuated' };
    if (run.state === 'Running') return { wait: 'waiting for an earlier update to finish' };
    return { act: 'update', record: { request, bootId, state: 'Updating' } };
  }
  if (record.state === 'Updating') return followRun(facts);
  return {
    record:
      record.state === 'Rebooting' && record.bootId !== bootId ? { request, bootId, state: 'Done' } : record,
  };
}

function followRun({ request, bootId, run, isEvacuated, needsReboot, obstacle }: UpdateFacts): UpdatePlan {
  const own = { request, bootId };
  if (run.state === 'Running') return { record: { ...own, state: 'Updating' } };
  if (run.state === 'Failed') return { record: { ...own, state: 'Failed', message: run.message } };
  if (run.state === 'Absent')
    return { record: { ...own, state: 'Failed', message: 'its update was interrupted' } };
  if (!needsReboot) return { record: { ...own, state: 'Done' } };
  const why = isEvacuated ? obstacle : 'the member is not evacuated';
  return why === undefined
    ? { act: 'reboot', record: { ...own, state: 'Rebooting' } }
    : { wait: `its reboot is delayed: ${why}` };
}
