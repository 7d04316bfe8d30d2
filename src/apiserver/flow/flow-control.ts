import { apiError } from '../../api/api-error.ts';
import { controllersGroup, mastersGroup, membersGroup } from '../../api/names.ts';
import { KeyedCounters } from '../../base/counts.ts';
import { type User, anonymousUser, findRateLimitKey } from '../authn/user.ts';
import type { RequestInfo } from '../http/request-info.ts';

/**
 * Concurrency limits by client class, so that users cannot starve members and controllers. Nothing is queued: a
 * request over the limit gets a retry response, which Kubernetes clients handle.
 */
export interface FlowControl {
  /** Throws `TooManyRequests`. Call the returned function once, when the request ends. */
  enter(user: User, info: RequestInfo, isStream: boolean): () => void;
  /** Like `enter`, for public paths that need no authentication. */
  enterUnauthenticated(address: string): () => void;
  /** Like `enter`, for a linked cluster on a public path. Starts and fencing depend on these requests, so they have their own limit. */
  enterAsLink(name: string): () => void;
  usage(): readonly LevelUsage[];
}

export type LevelName = 'administrators' | 'cluster' | 'leases' | 'links' | 'strangers' | 'users';

export interface LevelUsage {
  readonly level: LevelName;
  readonly inFlight: number;
  readonly streams: number;
  readonly rejected: number;
}

interface LevelLimits {
  /** The maximum number of concurrent short requests. */
  readonly requests: number;
  /** The maximum number of concurrent watches and other streams per user. */
  readonly streamsPerUser: number;
  /** Whether each user gets only a share of the requests and streams: see `KeyedCounters.hasShareFor`. */
  readonly isShared: boolean;
}

const maxSharedStreams = 20_000;

export const flowLimits: Readonly<Record<LevelName, LevelLimits>> = {
  cluster: { requests: 400, streamsPerUser: 10_000, isShared: false },
  // A controller that loses its lease stops working, so renewals must not compete with other requests.
  leases: { requests: 100, streamsPerUser: 1_000, isShared: true },
  administrators: { requests: 400, streamsPerUser: 10_000, isShared: false },
  links: { requests: 400, streamsPerUser: 0, isShared: true },
  strangers: { requests: 400, streamsPerUser: 0, isShared: true },
  users: { requests: 400, streamsPerUser: 1_000, isShared: true },
};

export function createFlowControl(limits = flowLimits): FlowControl {
  const all = (Object.keys(limits) as LevelName[]).map((name) => [name, new Level(name, limits[name])]);
  const levels = Object.fromEntries(all) as Record<LevelName, Level>; // `limits` has every level
  return {
    enter(user, info, isStream) {
      const level = levels[levelOf(user, info)];
      return isStream ? level.openStream(user.name) : level.begin(user.name);
    },
    enterUnauthenticated: (address) => levels.strangers.begin(address),
    enterAsLink: (name) => levels.links.begin(name),
    usage: () => Object.values(levels).map((level) => level.usage()),
  };
}

export function levelOf(user: User, info: RequestInfo): LevelName {
  if (user.groups.includes(membersGroup) || user.groups.includes(controllersGroup)) return 'cluster';
  const isLease = info.isResource && info.group === 'coordination.k8s.io' && info.resource === 'leases';
  // An anonymous request is rejected anyway, and must not take the slots of lease holders.
  if (isLease && user.name !== anonymousUser.name) return 'leases';
  return user.groups.includes(mastersGroup) ? 'administrators' : 'users';
}

class Level {
  readonly #name: LevelName;
  readonly #limits: LevelLimits;
  readonly #requests = new KeyedCounters();
  readonly #streams = new KeyedCounters();
  readonly #streamShares = new KeyedCounters();
  #rejected = 0;

  constructor(name: LevelName, limits: LevelLimits) {
    this.#name = name;
    this.#limits = limits;
  }

  begin(user: string): () => void {
    const { requests, isShared } = this.#limits;
    const holder = findRateLimitKey(user);
    const isFree = isShared ? this.#requests.hasShareFor(holder, requests) : this.#requests.total < requests;
    if (!isFree) throw this.#reject();
    return this.#requests.add(holder);
  }

  openStream(user: string): () => void {
    const { isShared, streamsPerUser } = this.#limits;
    const holder = findRateLimitKey(user);
    const isOverShare = isShared && !this.#streamShares.hasShareFor(holder, maxSharedStreams);
    if (isOverShare || this.#streams.of(user) >= streamsPerUser) throw this.#reject();
    const leaves = [this.#streams.add(user), this.#streamShares.add(holder)];
    return () => {
      for (const leave of leaves) leave();
    };
  }

  usage(): LevelUsage {
    return {
      level: this.#name,
      inFlight: this.#requests.total,
      streams: this.#streams.total,
      rejected: this.#rejected,
    };
  }

  #reject(): Error {
    this.#rejected += 1;
    return tooManyRequests();
  }
}

export function tooManyRequests(): Error {
  const message = 'Too many requests, please try again later.';
  return apiError('TooManyRequests', message, { retryAfterSeconds: 1 });
}
