import type { Instance } from '../generated/instance.ts';

export type LiveRequest = NonNullable<Instance['spec']['live']>;
export type LiveReport = NonNullable<NonNullable<Instance['status']>['live']>;

/** Returns the instance's request for a live move between clusters. Removing `spec.hold` cancels it. */
export function findLiveRequest({ spec }: Instance): LiveRequest | undefined {
  return spec.hold === undefined ? undefined : spec.live;
}

/** Returns the member's report for this run of a Transfer, ignoring one from an earlier run. */
export function findLiveReport({ status }: Instance, run: string | undefined): LiveReport | undefined {
  return status?.live?.run === run ? status?.live : undefined;
}
