// A host that has proven a Member's key gets a ticket, which takes the place of a token's secret in an ordinary join.
import { createHmac } from 'node:crypto';
import { apiError } from '../../api/api-error.ts';
import { secrets } from '../../api/builtin.ts';
import type { Member } from '../../api/generated/member.ts';
import type { StoreView } from '../../apiserver/admission/store-view.ts';
import { isSameSecret } from '../../base/is-same-secret.ts';
import type { PeerDirectory } from '../../consensus/membership/membership.ts';
import type { KeyedCertificate } from '../pki/certificates.ts';
import { fingerprintOf } from '../pki/keys.ts';
import {
  describeHolder,
  describeUsedKey,
  findOwnershipProblem,
  isUseOf,
  nameKeySecret,
  parseDeclaredKey,
  readKeyUse,
} from './declared-key.ts';
import { claimKey, type UsedKey, type UsedKeysApi } from './used-keys.ts';

export interface JoinTicket {
  /** SHA-256 of the CA certificate. */
  readonly fingerprint: string;
  readonly ticket: string;
}

interface Applicant {
  readonly member: Member;
  /** The id of the Member's key. */
  readonly id: string;
  /** SHA-256 of the host's public key. */
  readonly hostKey: string;
}

interface TicketDeps {
  readonly authority: KeyedCertificate;
  readonly peers: Pick<PeerDirectory, 'findByName'>;
}

/** Stores nothing: the key is used up only once the join has passed its other checks. */
export function issueJoinTicket(
  { authority, peers }: TicketDeps,
  view: StoreView,
  applicant: Applicant,
): JoinTicket | { readonly refusal: string } {
  const { member, id, hostKey } = applicant;
  const { name } = member.metadata;
  if ((peers.findByName(name)?.publicKeySha256 ?? hostKey) !== hostKey) {
    const advice = 'to replace its host, remove the member, and then commit a new key';
    return { refusal: `the cluster already has a member named ${name}; ${advice}` };
  }
  const refusal =
    findOwnershipProblem(view, member, id)?.message ?? findClaimProblem(applicant, readKeyUse(view, id));
  if (refusal !== undefined) return { refusal };
  return { fingerprint: fingerprintOf(authority.certPem), ticket: computeTicket(authority, applicant) };
}

/** Returns the function that uses up the Member's key, or undefined if the secret is not a ticket for this host. */
export async function findJoinTicket(
  { authority, clusterApi }: { readonly authority: KeyedCertificate; readonly clusterApi: UsedKeysApi },
  member: Member,
  { secret, publicKeySha256: hostKey }: { readonly secret: string; readonly publicKeySha256: string },
  signal: AbortSignal,
): Promise<(() => Promise<void>) | undefined> {
  const found = parseDeclaredKey(member, await clusterApi.get(secrets, nameKeySecret(member), signal));
  if ('reason' in found) return undefined;
  const { id } = found;
  const applicant = { member, id, hostKey };
  if (!isSameSecret(secret, computeTicket(authority, applicant))) return undefined;
  const use = { holder: describeHolder(member), uid: member.metadata.uid ?? '', peer: hostKey };
  return async () => {
    const problem = await claimKey(
      clusterApi,
      { id, use },
      (old) => findClaimProblem(applicant, old),
      signal,
    );
    if (problem !== undefined) throw apiError('Forbidden', problem);
  };
}

/** The host that has used the key may use it again, to complete an interrupted join. */
function findClaimProblem({ member, hostKey }: Applicant, use: UsedKey | undefined): string | undefined {
  if (member.metadata.deletionTimestamp !== undefined) return `${describeHolder(member)} is being removed`;
  if (use === undefined || (isUseOf(member, use) && (use.peer ?? hostKey) === hostKey)) return undefined;
  return describeUsedKey(member, use).message;
}

/** Derived from the CA's key, so that the join route cannot be used to test guesses of a pre-shared key. */
function computeTicket({ keyPem }: KeyedCertificate, { member, id, hostKey }: Applicant): string {
  return createHmac('sha256', keyPem.trim())
    .update(`muster join ticket ${member.metadata.uid ?? ''} ${id} ${hostKey}`)
    .digest('hex');
}
