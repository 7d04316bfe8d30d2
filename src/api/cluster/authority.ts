import { findCondition, type Conditioned } from '../conditions.ts';

/** Says to everybody who the cluster's CA is: certificates are no secret. */
export const authorityPath = '/muster/v1/authority';
/** Where the exchange of the CA for one with a new key is begun, hurried, cancelled and looked at. */
export const rotateAuthorityPath = '/muster/v1/rotate-authority';

/** Each may be the last for a while: a member carries out the one that it finds. */
export type RotationStep =
  /** The former CA signs, and the new one counts as well. */
  | 'Trusted'
  /** The new one signs, and the former one counts as well. */
  | 'Signing'
  /** The former one does not count any more. */
  | 'Ended'
  /** Canceled: as `Trusted`, on the way back. */
  | 'Returning'
  /** The new one does not count any more. */
  | 'Canceled';

/** The public part of a CA rotation. */
export interface RotationView {
  readonly step: RotationStep;
  /** SHA-256 of the new CA's certificate (DER), in lower-case hex. */
  readonly id: string;
  /** RFC 3339, like the other times. */
  readonly startedAt: string;
  /** The earliest time at which the old CA stops being trusted. */
  readonly endsAt: string;
  /** When all members had applied the last step. */
  readonly finishedAt?: string;
}

/** The public response at `authorityPath`. */
export interface AuthorityAnswer {
  /** PEM, with the signing CA first. */
  readonly certificates: readonly string[];
  /** When the other CAs stop being trusted. */
  readonly endsAt?: string;
}

/** What is posted to `rotateAuthorityPath`. */
export type RotationRequest =
  | {
      readonly action: 'begin';
      /** From now until the former CA ceases to count; 0: as soon as every member that is online signs with the new one. */
      readonly endsInSeconds?: number;
    }
  | { readonly action: 'cancel' };

export interface RotationAnswer {
  readonly exchange?: RotationView;
}

/** The Cluster's condition about the exchange, and that of each Member. */
export const rotationCondition = 'AuthorityExchanged';
export const memberRotationCondition = 'AuthorityTrusted';

/** Whether a member says that it has carried out this very step. */
export function hasReached(
  { status }: Pick<Conditioned, 'status'>,
  { step, id }: Pick<RotationView, 'id' | 'step'>,
): boolean {
  const said = findCondition(status, memberRotationCondition);
  return said?.status === 'True' && said.reason === step && said.message.includes(id);
}
