import type { Instance } from '../generated/instance.ts';

export type LiveRequest = NonNullable<Instance['spec']['live']>;
export type LiveReport = NonNullable<NonNullable<Instance['status']>['live']>;

/** Its part in a live move between clusters. Whoever takes the hold away ends that. */
export function findLiveRequest({ spec }: Instance): LiveRequest | undefined {
  return spec.hold === undefined ? undefined : spec.live;
}

/** What its member has said of this run of a Transfer, and not of an earlier one. */
export function findLiveReport({ status }: Instance, run: string | undefined): LiveReport | undefined {
  return status?.live?.run === run ? status?.live : undefined;
}
