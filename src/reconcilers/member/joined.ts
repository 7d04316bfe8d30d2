import type { Member } from '../../api/generated/member.ts';
import type { Draft } from '../draft.ts';
import type { Outcome, Step } from '../step.ts';

export interface JoinTokenStepDeps {
  /** Returns undefined until the database has responded. */
  readonly isInDatabase: (member: string) => boolean | undefined;
  /** Ensures that a valid token exists for the name, and returns its Secret. */
  readonly offerToken: (member: string, signal: AbortSignal) => Promise<string>;
}

const lookAgainMs = 1_000;

/** A Member that a user has created is a request to join, so this step issues the token for its host. */
export const joinTokenStep: Step<Draft<Member>, JoinTokenStepDeps> = {
  condition: 'Joined',
  isBookkeeping: true,
  async run({ metadata: { name }, status }, { isInDatabase, offerToken }, signal): Promise<Outcome> {
    const isIn = isInDatabase(name);
    if (isIn === true) return { kind: 'settled', message: 'it is a member of the database' };
    if (isIn === undefined || status.id !== undefined) {
      const message = 'the database has not been checked yet';
      return { kind: 'waiting', reason: 'Unknown', message, recheckMs: lookAgainMs };
    }
    const secret = await offerToken(name, signal);
    const message = `no host has joined under this name yet; its token is in the Secret ${secret}`;
    return { kind: 'waiting', reason: 'WaitingForHost', message, recheckMs: 60_000 };
  },
};
