import type { MemberSamples, UsageSample } from '../../api/cluster/usage-sample.ts';
import { findCondition } from '../../api/conditions.ts';
import { members } from '../../api/generated/resources.ts';
import { musterGroup } from '../../api/meta.ts';
import type { Clock } from '../../base/clock.ts';
import type { Store } from '../../consensus/store/store.ts';
import { viewStore } from '../admission/store-view.ts';
import type { Authorizer } from '../authz/authorizer.ts';
import type { Query } from './query.ts';

/** Returns undefined if the member does not answer in time. Never rejects. */
export type ReadSamples = (member: string) => Promise<MemberSamples | undefined>;

interface UsageDeps {
  readonly store: Store;
  readonly clock: Clock;
  readonly authorizer: Authorizer;
  readonly readSamples?: ReadSamples | undefined;
}

type Round = readonly (readonly [member: string, samples: MemberSamples | undefined])[];

const freshMs = 5_000;

/**
 * Returns the current usage of all instances and members. Results are cached briefly and shared between callers, and
 * offline members are not queried.
 */
export function createUsagesQuery({ store, clock, authorizer, readSamples }: UsageDeps): Query {
  const held: { round?: Promise<Round>; untilMs: number } = { untilMs: 0 };
  const askAll = async (): Promise<Round> => {
    held.untilMs = Infinity;
    const joined = viewStore(store)
      .list(members)
      .filter(({ status }) => status?.id !== undefined);
    return Promise.all(
      joined.map(async ({ metadata: { name }, status }) => {
        const isOffline = findCondition(status, 'Online')?.status === 'False';
        return [name, isOffline ? undefined : await readSamples?.(name)] as const;
      }),
    ).finally(() => (held.untilMs = clock.monotonicMs() + freshMs));
  };
  return async ({ user, namespace }) => {
    if (held.round === undefined || clock.monotonicMs() >= held.untilMs) held.round = askAll();
    const round = await held.round;
    const instances: Record<string, UsageSample> = {};
    for (const one of round.flatMap(([, samples]) => samples?.instances ?? [])) {
      if (namespace === undefined || one.namespace === namespace) instances[one.uid] = one.sample;
    }
    const ofMembers = { verb: 'get', group: musterGroup, resource: members.plural, subresource: 'state' };
    const shown = authorizer.decide(user, ofMembers).isAllowed ? round : [];
    return {
      instances,
      members: Object.fromEntries(
        shown.flatMap(([name, samples]) => (samples ? [[name, samples.host]] : [])),
      ),
      silent: shown.flatMap(([name, samples]) => (samples === undefined ? [name] : [])),
    };
  };
}
