import { X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import { createSecureContext, type SecureContext, type SecureContextOptions } from 'node:tls';
import { lxdServerName, memberServerName } from '../../api/names.ts';

export interface CertificateAndKey {
  /** A chain, the server's own certificate first. */
  readonly certPem: string;
  readonly keyPem: string;
}

export interface IssuedCertificate extends CertificateAndKey {
  /** Lower-case names for which the certificate is not served, although it covers them. */
  readonly except: readonly string[];
}

/** The certificates that let LXD's clients pin one for the whole cluster; see `src/membership/pki/pinned-certificate.ts`. */
export interface PinnedCertificates {
  /** Replaces the member's certificate for clients. */
  readonly anchor: CertificateAndKey;
  /** Served to LXD clients that have pinned a member's certificate, and so ask for `lxdServerName` by SNI. */
  readonly leaf: CertificateAndKey;
}

/** Selects the certificate to serve to a client. */
export interface ServingCertificates {
  /** Selects by SNI. Returns undefined for the default certificate. */
  readonly choose: (serverName: string) => SecureContext | undefined;
  /** Replaces the member's certificate. Clients get `outward` if it is given; members and joining hosts never do. */
  readonly replaceMember: (member: CertificateAndKey, outward?: CertificateAndKey) => void;
  /** Sets the custom certificate. Undefined removes it. */
  readonly showCustom: (custom: CertificateAndKey | undefined) => void;
  /** Sets the ACME certificate. The custom one takes precedence. */
  readonly showIssued: (issued: IssuedCertificate | undefined) => void;
  /** Undefined while HTTPS is disabled for LXD's API. */
  readonly showPinned: (pinned: PinnedCertificates | undefined) => void;
  /** Returns the chain that a client gets if it connects to an IP address. */
  readonly readDefault: () => string;
}

export interface ServingCertificatesOptions {
  readonly member: CertificateAndKey;
  readonly common: Pick<SecureContextOptions, 'ca' | 'minVersion'>;
  /** Sets the certificate for clients without SNI, such as those that connect to an IP address. */
  readonly setDefault: (options: SecureContextOptions) => void;
}

/**
 * Members request the member's own certificate by a dedicated server name. Other clients get the custom certificate only if
 * it covers the name that they request, so that it never breaks an address that worked before.
 */
export function createServingCertificates({
  member: first,
  common,
  setDefault,
}: ServingCertificatesOptions): ServingCertificates {
  let state: Shown = { member: first, outward: first };
  let contexts = buildContexts(state, common);
  const change = (changes: Partial<Shown>): void => {
    contexts = buildContexts({ ...state, ...changes }, common);
    state = { ...state, ...changes };
    setDefault(describeContext(chooseDefault(state), state, common));
  };
  return {
    choose(serverName) {
      const { custom, issued } = state;
      if (serverName === memberServerName) return contexts.member;
      if (serverName === lxdServerName && contexts.pinned !== undefined) return contexts.pinned;
      if (custom !== undefined && carriesName(custom, serverName)) return contexts.custom;
      if (issued === undefined || issued.except.includes(serverName.toLowerCase())) return contexts.outward;
      return carriesName(issued, serverName) ? contexts.issued : contexts.outward;
    },
    showIssued: (issued) => change({ issued }),
    replaceMember: (member, outward) => change({ member, outward: outward ?? member }),
    showCustom: (custom) => change({ custom }),
    showPinned: (pinned) => change({ pinned }),
    readDefault: () => chooseDefault(state).certPem,
  };
}

interface Shown {
  readonly member: CertificateAndKey;
  readonly outward: CertificateAndKey;
  readonly custom?: CertificateAndKey | undefined;
  readonly issued?: IssuedCertificate | undefined;
  readonly pinned?: PinnedCertificates | undefined;
}

type Common = ServingCertificatesOptions['common'];

function chooseDefault({ outward, custom, pinned }: Shown): CertificateAndKey {
  return custom !== undefined && carriesAddressesOf(custom, outward) ? custom : (pinned?.anchor ?? outward);
}

function buildContexts(state: Shown, common: Common): Record<keyof Shown, SecureContext | undefined> {
  const build = (one: CertificateAndKey | undefined): SecureContext | undefined =>
    one && createSecureContext(describeContext(one, state, common));
  const member = build(state.member);
  const outward = state.pinned?.anchor ?? state.outward;
  return {
    member,
    outward: outward === state.member ? member : build(outward),
    custom: build(state.custom),
    issued: build(state.issued),
    pinned: build(state.pinned?.leaf),
  };
}

/**
 * Builds the TLS options for one server certificate. The handshake normally names the cluster's CA as the only acceptable
 * issuer, so that browsers offer no unrelated client certificates. That is left out for LXD's clients, because Go's TLS would
 * then withhold their self-signed certificates.
 */
function describeContext(
  one: CertificateAndKey,
  { custom, issued, pinned }: Shown,
  { ca, ...rest }: Common,
): SecureContextOptions {
  const isForLxd = pinned !== undefined && [pinned.leaf, custom, issued].includes(one);
  return { ...rest, ...(isForLxd ? {} : { ca }), cert: one.certPem, key: one.keyPem };
}

/** Whether the certificate covers the name. False for an invalid name from a client, on which Node throws. */
function carriesName({ certPem }: CertificateAndKey, serverName: string): boolean {
  try {
    return new X509Certificate(certPem).checkHost(serverName) !== undefined;
  } catch {
    return false;
  }
}

const loopback = new Set(['127.0.0.1', '::1', '0:0:0:0:0:0:0:1']);

/** Whether the custom certificate covers the IP addresses of the member's certificate. */
function carriesAddressesOf(custom: CertificateAndKey, member: CertificateAndKey): boolean {
  const all = listAddresses(new X509Certificate(member.certPem));
  const outward = all.filter((address) => !loopback.has(address));
  const certificate = new X509Certificate(custom.certPem);
  return (outward.length === 0 ? all : outward).every(
    (address) => certificate.checkIP(address) !== undefined,
  );
}

function listAddresses({ subjectAltName = '' }: X509Certificate): readonly string[] {
  return subjectAltName
    .split(', ')
    .map((entry) => entry.replace(/^IP Address:/, ''))
    .filter((text) => isIP(text) !== 0);
}
