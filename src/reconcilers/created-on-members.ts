import { formatTruncatedNames } from './in-use.ts';
import type { ObjectMeta } from '../api/meta.ts';
import type { Outcome, Step } from './step.ts';

/** One member's part of a pool or network, as its agent reports it. */
export interface MemberPart {
  readonly name: string;
  readonly state: string;
  readonly message?: string | undefined;
  readonly observedGeneration?: number | undefined;
}

/**
 * Settles when every online member has created its part. Offline members are not waited for: they create their part when they
 * return, and get no instances until then.
 */
export function createdOnMembers(
  parts: readonly MemberPart[],
  online: readonly string[],
  generation = 0,
): Outcome {
  const partOf = new Map(parts.map((part) => [part.name, part]));
  // A member of an earlier release does not report which generation it has applied.
  const isUpToDate = ({ observedGeneration = generation }: MemberPart): boolean =>
    observedGeneration >= generation;
  const broken = parts.filter(
    (part) => isBroken(part.state) && online.includes(part.name) && isUpToDate(part),
  );
  const [first] = broken;
  if (first !== undefined) {
    const message = `${formatTruncatedNames(broken.map(({ name }) => name))}: ${first.message ?? 'failed without a message'}`;
    return { kind: 'blocked', reason: `Member${first.state}`, message, isStalled: true };
  }
  const isDone = (part: MemberPart | undefined): boolean => part?.state === 'Created' && isUpToDate(part);
  const pending = online.filter((name) => !isDone(partOf.get(name)));
  if (pending.length > 0)
    return { kind: 'blocked', reason: 'Creating', message: `waiting for ${formatTruncatedNames(pending)}` };
  if (online.length === 0) return { kind: 'blocked', reason: 'NoMembers', message: 'no member is online' };
  return {
    kind: 'settled',
    message: `created on ${online.length} ${online.length === 1 ? 'member' : 'members'}`,
  };
}

// The longest that placement waits for a new pool or network, so that one slow or stuck member does not hold up instances.
const creationMs = 10_000;

/** Whether a new pool or network exists on some online members while others are still creating it. */
export function isBeingCreated(
  {
    metadata,
    status,
  }: { readonly metadata: Pick<ObjectMeta, 'creationTimestamp'> } & Partial<{
    readonly status: WithMemberParts['status'] | undefined;
  }>,
  listOnlineMembers: () => readonly string[],
  nowMs: number,
): boolean {
  if (!(Math.abs(nowMs - Date.parse(metadata.creationTimestamp ?? '')) < creationMs)) return false;
  const states = new Map(status?.members?.map(({ name, state }) => [name, state]));
  const online = listOnlineMembers().map((name) => states.get(name) ?? 'Pending');
  return online.includes('Created') && online.includes('Pending');
}

export interface ReadyDeps {
  readonly listOnlineMembers: () => readonly string[];
}

interface WithMemberParts {
  readonly metadata: Pick<ObjectMeta, 'generation'>;
  readonly status: { readonly members?: readonly MemberPart[] | undefined };
}

/** `Ready` of a pool or a network. */
export const poolOrNetworkReadyStep: Step<WithMemberParts, ReadyDeps> = {
  condition: 'Ready',
  run: ({ metadata, status }, { listOnlineMembers }) =>
    createdOnMembers(status.members ?? [], listOnlineMembers(), metadata.generation),
};

function isBroken(state: string): boolean {
  return state === 'Errored' || state === 'Unavailable';
}
