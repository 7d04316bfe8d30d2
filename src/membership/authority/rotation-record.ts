import type { RotationStep, PublicRotationState } from '../../api/cluster/authority.ts';
import { parseJson } from '../../base/json-object.ts';
import type { KeyedCertificate } from '../pki/certificates.ts';
import { fingerprintOf } from '../pki/keys.ts';

/** A CA rotation, as recorded in the store and in each member's data directory. */
export interface CaRotation {
  readonly step: RotationStep;
  /** When the rotation started. All times in this record are RFC 3339. */
  readonly startedAt: string;
  readonly endsAt: string;
  readonly finishedAt?: string;
  /** The certificate of the CA that is being replaced, as PEM. */
  readonly formerCert: string;
  readonly newCert: string;
  /** The private keys of both CAs. They are kept until every member has applied the last step. */
  readonly keys?: { readonly former: string; readonly new: string };
}

/** A rotation that some members have not finished applying. */
export type UnfinishedRotation = CaRotation & Required<Pick<CaRotation, 'keys'>>;

export function parseRotation(text: string, where: string): CaRotation {
  const rotation = parseJson(text);
  if (rotation === undefined) throw new Error(`${where} is damaged: it is not JSON`);
  return rotation as CaRotation; // written by a member
}

export function isRotationUnfinished(exchange: CaRotation | undefined): exchange is UnfinishedRotation {
  return exchange?.keys !== undefined;
}

export function idOf({ newCert }: Pick<CaRotation, 'newCert'>): string {
  return fingerprintOf(newCert);
}

/** Returns the rotation without its keys, for users and controllers. */
export function rotationWithoutKeys(exchange: CaRotation): PublicRotationState {
  const { step, startedAt, endsAt, finishedAt } = exchange;
  const end = finishedAt === undefined ? {} : { finishedAt };
  return { step, id: idOf(exchange), startedAt, endsAt, ...end };
}

export function oldCaOf({ formerCert, keys }: UnfinishedRotation): KeyedCertificate {
  return { certPem: formerCert, keyPem: keys.former };
}

export function newCaOf({ newCert, keys }: UnfinishedRotation): KeyedCertificate {
  return { certPem: newCert, keyPem: keys.new };
}
