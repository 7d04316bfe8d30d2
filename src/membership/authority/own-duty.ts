import { X509Certificate } from 'node:crypto';
import { isOpen, type CaRotation, type OpenRotation } from './rotation-record.ts';

/** What a member must do about the stored CA rotation. */
export type OwnDuty =
  | { readonly kind: 'rest' }
  | { readonly kind: 'carry out'; readonly exchange: OpenRotation }
  /** The rotation finished without this member, and the new key is no longer in the store. */
  | { readonly kind: 'missed'; readonly exchange: CaRotation; readonly problem: string };

/** Decides from the stored rotation, the one in this member's rotation file, and the PEM of its signing CA. */
export function planOwnDuty(
  stored: CaRotation | undefined,
  begun: OpenRotation | undefined,
  signing: string,
): OwnDuty {
  if (isOpen(stored)) return { kind: 'carry out', exchange: stored };
  // No stored rotation: there never was one, or the store was restored from an older copy. Cancel any local one.
  if (stored === undefined) {
    return begun === undefined
      ? { kind: 'rest' }
      : { kind: 'carry out', exchange: { ...begun, step: 'Canceled' } };
  }
  if (begun?.newCert === stored.newCert) {
    return { kind: 'carry out', exchange: { ...begun, step: stored.step } };
  }
  const agreed = stored.step === 'Ended' ? stored.newCert : stored.formerCert;
  if (isSameKey(agreed, signing)) return { kind: 'rest' };
  const problem =
    'the CA was rotated while this member was offline, and all other members have finished: remove ' +
    'this member, and join its host again';
  return { kind: 'missed', exchange: stored, problem };
}

/** A different certificate with the same key is a renewal of the same CA. */
function isSameKey(certPem: string, other: string): boolean {
  return new X509Certificate(certPem).publicKey.equals(new X509Certificate(other).publicKey);
}
