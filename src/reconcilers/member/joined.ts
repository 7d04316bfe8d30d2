import { hasFeature } from '../../api/cluster/features.ts';
import { isMemberIn } from '../../api/cluster/member-state.ts';
import type { Member } from '../../api/generated/member.ts';
import type { Draft } from '../draft.ts';
import type { Outcome, Step } from '../step.ts';

export interface JoinTokenStepDeps {
  /** Returns undefined until the database has responded. */
  readonly isInDatabase: (member: string) => boolean | undefined;
  /** Ensures that a valid token exists for the name, and returns its Secret. */
  readonly offerToken: (member: string, signal: AbortSignal) => Promise<string>;
  readonly preSharedKeys: MemberKeyControl;
  readonly clusterLevel: () => number | undefined;
}

/** For Members that name a pre-shared key. */
export interface MemberKeyControl {
  /** Deletes a token from before the key was named, and returns what the Member waits for. */
  readonly expectHost: (
    member: Member,
    signal: AbortSignal,
  ) => Promise<{ readonly reason: string; readonly message: string }>;
  /** Records the key as used by the Member's host. */
  readonly bind: (member: Member, signal: AbortSignal) => Promise<void>;
}

const lookAgainMs = 1_000;

/** A Member that a user has created is a request to join, so this step issues its host a token, unless it has a key. */
export const joinTokenStep: Step<Draft<Member>, JoinTokenStepDeps> = {
  condition: 'Joined',
  isBookkeeping: true,
  async run(member, { clusterLevel, isInDatabase, offerToken, preSharedKeys }, signal): Promise<Outcome> {
    const {
      metadata: { name },
      spec,
      status,
    } = member;
    const hasKey = spec.preSharedKeySecret !== undefined;
    const isIn = isInDatabase(name);
    if (isIn === true && hasKey) await preSharedKeys.bind(member, signal);
    if (isIn === true) return { kind: 'settled', message: 'it is a member of the database' };
    if (isIn === undefined || status.id !== undefined) {
      const message = 'the database has not been checked yet';
      return { kind: 'waiting', reason: 'Unknown', message, recheckMs: lookAgainMs };
    }
    const awaited = hasKey
      ? await preSharedKeys.expectHost(member, signal)
      : {
          reason: 'WaitingForHost',
          message: `no host has joined under this name yet; its token is in the Secret ${await offerToken(name, signal)}`,
        };
    // A Member that a restore has left without its host stays Offline, because it still has instances.
    if (isMemberIn(member, 'Pending')) {
      status.message = awaited.message;
      if (hasFeature({ featureLevel: clusterLevel() }, 'memberStates')) status.state = 'Pending';
    }
    return { kind: 'waiting', ...awaited, recheckMs: 60_000 };
  },
};

/** Covers a key that was named just before the Member was deleted. */
export const bindKeyBeforeRemovalStep: Step<Draft<Member>, Pick<JoinTokenStepDeps, 'preSharedKeys'>> = {
  async run(member, { preSharedKeys }, signal): Promise<Outcome> {
    if (member.spec.preSharedKeySecret !== undefined) await preSharedKeys.bind(member, signal);
    return { kind: 'settled' };
  },
};
