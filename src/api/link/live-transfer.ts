import type { Instance } from '../generated/instance.ts';

export type LiveTransferRequest = NonNullable<Instance['spec']['live']>;
export type LiveTransferReport = NonNullable<NonNullable<Instance['status']>['live']>;

/** Returns the instance's request for a live move between clusters. Removing `spec.hold` cancels it. */
export function findLiveTransferRequest({ spec }: Instance): LiveTransferRequest | undefined {
  return spec.hold === undefined ? undefined : spec.live;
}

/** Returns the member's report for this run of a Transfer, ignoring one from an earlier run. */
export function findLiveTransferReport(
  { status }: Instance,
  run: string | undefined,
): LiveTransferReport | undefined {
  return status?.live?.run === run ? status?.live : undefined;
}
