import { X509Certificate } from 'node:crypto';
import { memoize } from '../../base/memoize.ts';
import { readPeerCertificate, type PeerCertificateSource } from '../../base/net/read-peer-certificate.ts';
import { controllersGroup, membersGroup } from '../../api/names.ts';
import type { Clock } from '../../base/clock.ts';
import { sha256Hex } from '../../base/sha256-hex.ts';
import type { IdentityCache } from './identities.ts';
import { type User, anonymousUser, authenticatedGroup, unauthorized } from './user.ts';

export interface CertificateAuthenticatorDeps {
  /** Returns the PEM of the trusted CAs. The array's identity changes only when they do. */
  readonly authorities: () => readonly string[];
  readonly clock: Clock;
  readonly identities: IdentityCache;
  /** Whether the key still belongs to that member. A removed member's certificate stays valid for years. */
  readonly isMemberKey?: (memberName: string, publicKeySha256: string) => boolean;
}

export type Authenticator = (connection: PeerCertificateSource | undefined) => User;

const clientAuthUsage = '1.3.6.1.5.5.7.3.2';
/** The groups whose certificates are checked by key instead of by date, each with the prefix of its user names. */
const memberPrefixes: ReadonlyMap<string, string> = new Map([
  [membersGroup, 'system:member:'],
  [controllersGroup, 'system:controller:'],
]);

interface Subject {
  readonly CN?: string | string[];
  readonly O?: string | string[];
  /** The uid of the Identity that the certificate was issued for. A cluster's initial certificates have none. */
  readonly UID?: string | string[];
}

interface Identity {
  readonly user: User;
  /** The issuing CA. Absent if the key alone identifies the client. */
  readonly authority?: X509Certificate;
  readonly validFromMs: number;
  readonly validToMs: number;
  readonly keySha256: string;
}

/**
 * TLS has proven that the client holds the certificate's key, and this checks the issuer. A certificate is accepted while
 * the cluster CA that directly signed it is trusted. Members and their controllers may use expired certificates, so that
 * expiry never stops the cluster. Users may not.
 */
export function createCertificateAuthenticator(deps: CertificateAuthenticatorDeps): Authenticator {
  const parse = memoize((pems: readonly string[]) => pems.map((pem) => new X509Certificate(pem)));
  // Cached per connection, whose certificate cannot change. A signature check would be most of the cost of each request.
  const identities = new WeakMap<PeerCertificateSource, Identity>();

  return (connection) => {
    if (connection === undefined) return anonymousUser;
    const authorities = parse(deps.authorities());
    const known = recall(identities.get(connection), authorities) ?? identify(connection, authorities, deps);
    if (known === undefined) return anonymousUser;
    identities.set(connection, known);
    checkStillGood(known, deps);
    if (known.user.uid === undefined) return known.user;
    const current = deps.identities.find(known.user.name, known.user.uid);
    if (current === undefined) throw unauthorized();
    return current;
  };
}

/** Returns the cached identity, unless its CA is no longer trusted after a rotation. */
function recall(known: Identity | undefined, authorities: readonly X509Certificate[]): Identity | undefined {
  if (known?.authority === undefined) return known;
  return authorities.includes(known.authority) ? known : undefined;
}

function identify(
  connection: PeerCertificateSource,
  authorities: readonly X509Certificate[],
  deps: CertificateAuthenticatorDeps,
): Identity | undefined {
  const certificate = readPeerCertificate(connection);
  if (certificate === undefined) return undefined;
  const authority = authorities.find(
    (one) => certificate.checkIssued(one) && certificate.verify(one.publicKey),
  );
  // Node calls the extended key usages `keyUsage`, and leaves it undefined when there are none.
  const usages = certificate.keyUsage as string[] | undefined;
  if (usages !== undefined && !usages.includes(clientAuthUsage)) throw unauthorized();
  const subject = certificate.toLegacyObject().subject as Subject;
  const name = [subject.CN].flat()[0];
  if (name === undefined || name === '') throw unauthorized();
  const organizations = [subject.O].flat().filter((group) => group !== undefined);
  const uid = [subject.UID].flat()[0];
  const read = { name, organizations, keySha256: keyFingerprint(certificate) };
  const groups = authority === undefined ? groupsOfMember(read, deps) : organizations;
  const user = { name, groups: [...groups, authenticatedGroup] };
  // Keep just the values that each request checks, because recomputing them costs more than most requests.
  return {
    user: uid === undefined ? user : { ...user, uid },
    ...(authority === undefined ? {} : { authority }),
    validFromMs: certificate.validFromDate.getTime(),
    validToMs: certificate.validToDate.getTime(),
    keySha256: read.keySha256,
  };
}

/**
 * Authenticates a member by its key: it may have been offline during a CA rotation, and must connect to learn of it. A
 * certificate without a trusted issuer gets only the member or controller group.
 */
function groupsOfMember(
  { name, organizations, keySha256 }: { name: string; organizations: readonly string[]; keySha256: string },
  { isMemberKey }: CertificateAuthenticatorDeps,
): readonly string[] {
  const group = organizations.find((one) => memberPrefixes.has(one));
  const prefix = memberPrefixes.get(group ?? '');
  const isKnown =
    prefix !== undefined && name.startsWith(prefix) && isMemberKey?.(name.slice(prefix.length), keySha256);
  if (group === undefined || isKnown !== true) throw unauthorized();
  return [group];
}

function checkStillGood(
  { user, validFromMs, validToMs, keySha256 }: Identity,
  deps: CertificateAuthenticatorDeps,
): void {
  const group = user.groups.find((name) => memberPrefixes.has(name));
  if (group !== undefined) {
    const prefix = memberPrefixes.get(group) ?? '';
    const memberName = user.name.slice(prefix.length);
    if (!user.name.startsWith(prefix)) throw unauthorized();
    if (deps.isMemberKey?.(memberName, keySha256) === false) throw unauthorized();
    return;
  }
  const now = deps.clock.now();
  if (now < validFromMs || now > validToMs) throw unauthorized();
}

export function keyFingerprint({ publicKey }: X509Certificate): string {
  return sha256Hex(publicKey.export({ type: 'spki', format: 'der' }));
}
