import { findCondition } from '../conditions.ts';
import type { Member } from '../generated/member.ts';
import { messageHasFingerprint } from '../legacy-messages.ts';

/** The public endpoint that returns the cluster's CA certificates, which are not secret. */
export const authorityPath = '/muster/v1/authority';
/** The endpoint that starts, shortens, cancels and shows a CA rotation. */
export const rotateAuthorityPath = '/muster/v1/rotate-authority';

/** The steps of a CA rotation. Any step may last a long time, and each member applies whichever one is current. */
export type RotationStep =
  /** The old CA signs, and the new one is also trusted. */
  | 'Trusted'
  /** The new CA signs, and the old one is also trusted. */
  | 'Signing'
  /** The old CA is no longer trusted. */
  | 'Ended'
  /** The rotation was cancelled and is rolling back. Trust is the same as in `Trusted`. */
  | 'Returning'
  /** The new CA is no longer trusted. */
  | 'Canceled';

/** The public part of a CA rotation. */
export interface PublicRotationState {
  readonly step: RotationStep;
  /** SHA-256 of the new CA's certificate (DER), in lower-case hex. */
  readonly id: string;
  /** When the rotation started. All times here are in RFC 3339. */
  readonly startedAt: string;
  /** The earliest time at which the old CA stops being trusted. */
  readonly endsAt: string;
  /** When all members had applied the last step. */
  readonly finishedAt?: string;
}

/** The public response at `authorityPath`. */
export interface CaResponse {
  /** The trusted CA certificates as PEM, with the signing CA first. */
  readonly certificates: readonly string[];
  /** When the other CAs stop being trusted. */
  readonly endsAt?: string;
}

/** What is posted to `rotateAuthorityPath`. */
export type RotationRequest =
  | {
      readonly action: 'begin';
      /** The time until the old CA stops being trusted. 0 means as soon as every online member signs with the new one. */
      readonly endsInSeconds?: number;
    }
  | { readonly action: 'cancel' };

export interface RotationResponse {
  readonly exchange?: PublicRotationState;
}

/** The condition types for a CA rotation: the Cluster's, and each Member's. */
export const rotationCondition = 'AuthorityExchanged';
export const memberRotationCondition = 'AuthorityTrusted';

/** Whether a member reports that it has applied this step of this rotation. */
export function hasReachedRotationStep(
  { status }: Pick<Member, 'status'>,
  { step, id }: Pick<PublicRotationState, 'id' | 'step'>,
): boolean {
  const said = findCondition(status, memberRotationCondition);
  return (
    said?.status === 'True' &&
    said.reason === step &&
    (status?.rotationID === id || messageHasFingerprint(said, id))
  );
}
