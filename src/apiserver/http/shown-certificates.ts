import { X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import { createSecureContext, type SecureContext, type SecureContextOptions } from 'node:tls';
import { memberServerName } from '../../api/names.ts';

export interface CertificateAndKey {
  /** A chain, the server's own certificate first. */
  readonly certPem: string;
  readonly keyPem: string;
}

export interface IssuedCertificate extends CertificateAndKey {
  /** Lower-case names for which the certificate is not served, although it covers them. */
  readonly except: readonly string[];
}

/** Selects the certificate to serve to a client. */
export interface ShownCertificates {
  /** Selects by SNI. Returns undefined for the default certificate. */
  readonly choose: (serverName: string) => SecureContext | undefined;
  /** The second certificate is for clients. Members and joining hosts always get the first. */
  readonly replaceMember: (member: CertificateAndKey, outward?: CertificateAndKey) => void;
  /** Sets the custom certificate. Undefined removes it. */
  readonly showCustom: (custom: CertificateAndKey | undefined) => void;
  /** Sets the ACME certificate. The custom one takes precedence. */
  readonly showIssued: (issued: IssuedCertificate | undefined) => void;
}

export interface ShownCertificatesOptions {
  readonly member: CertificateAndKey;
  readonly common: Pick<SecureContextOptions, 'ca' | 'minVersion'>;
  /** Sets the certificate for clients without SNI, such as those that connect to an IP address. */
  readonly setDefault: (options: SecureContextOptions) => void;
}

/**
 * Members ask for the member's own certificate by a name of theirs. Everybody else is shown the custom one where it
 * carries what they ask for, so that it never takes away an address that worked before.
 */
export function createShownCertificates({
  member: first,
  common,
  setDefault,
}: ShownCertificatesOptions): ShownCertificates {
  const build = ({ certPem, keyPem }: CertificateAndKey): SecureContextOptions => ({
    ...common,
    cert: certPem,
    key: keyPem,
  });
  const state: { outward: CertificateAndKey; custom?: CertificateAndKey | undefined } = { outward: first };
  const firstContext = createSecureContext(build(first));
  const contexts: { member: SecureContext; outward: SecureContext; custom?: SecureContext | undefined } = {
    member: firstContext,
    outward: firstContext,
  };
  let issued: (IssuedCertificate & { readonly context: SecureContext }) | undefined;
  const refreshDefault = (): void => {
    const { outward, custom } = state;
    setDefault(build(custom !== undefined && carriesAddressesOf(custom, outward) ? custom : outward));
  };
  return {
    choose(serverName) {
      if (serverName === memberServerName) return contexts.member;
      if (state.custom !== undefined && carriesName(state.custom, serverName)) return contexts.custom;
      if (issued === undefined || issued.except.includes(serverName.toLowerCase())) return contexts.outward;
      return carriesName(issued, serverName) ? issued.context : contexts.outward;
    },
    showIssued(next) {
      issued = next && { ...next, context: createSecureContext(build(next)) };
    },
    replaceMember(member, outward) {
      contexts.member = createSecureContext(build(member));
      contexts.outward = outward === undefined ? contexts.member : createSecureContext(build(outward));
      state.outward = outward ?? member;
      refreshDefault();
    },
    showCustom(custom) {
      contexts.custom = custom === undefined ? undefined : createSecureContext(build(custom));
      state.custom = custom;
      refreshDefault();
    },
  };
}

/** A client may ask for what is no name at all, which Node answers with an exception. */
function carriesName({ certPem }: CertificateAndKey, serverName: string): boolean {
  try {
    return new X509Certificate(certPem).checkHost(serverName) !== undefined;
  } catch {
    return false;
  }
}

const loopback = new Set(['127.0.0.1', '::1', '0:0:0:0:0:0:0:1']);

/** Whether clients may be shown it at every address at which they could be shown the other. */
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
