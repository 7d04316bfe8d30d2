import type { NetworkForward } from '../generated/network-forward.ts';

/** Whether the forward has a draining target whose removal the member has not acknowledged. */
export function awaitsDrainAckFrom({ status }: NetworkForward, member: string): boolean {
  const { acknowledged = {}, draining = [], members = [] } = status ?? {};
  return members.includes(member) && draining.some(({ revision }) => revision > (acknowledged[member] ?? 0));
}

/** The part of a forward that members and OVN act on. An acknowledgement does not change it. */
export function pickEffectiveForwardFields({ metadata, spec, status }: NetworkForward): unknown {
  return [metadata.uid, spec, { ...status, acknowledged: undefined }];
}
