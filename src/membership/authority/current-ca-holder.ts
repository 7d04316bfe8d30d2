import { deriveTokenKey } from '../../apiserver/authn/service-account-tokens.ts';
import type { KeyedCertificate } from '../pki/certificates.ts';
import { oldCaOf, newCaOf, type UnfinishedRotation } from './rotation-record.ts';

/** The CAs that a member trusts, and the role of each. */
export interface AuthorityState {
  /** The CA that signs new certificates. */
  readonly signing: KeyedCertificate;
  /** The CA of the certificate served to clients, who may trust no other. */
  readonly shown: KeyedCertificate;
  /** A second trusted CA, during a rotation. */
  readonly other?: KeyedCertificate;
  readonly exchange?: UnfinishedRotation;
}

/** This member's current signing CA. Read it on each use, because it changes during a rotation. */
export interface CurrentCaHolder extends KeyedCertificate {
  readonly shown: KeyedCertificate;
  /** PEM of all trusted CAs, with the signing one first. The array's identity changes only when they do. */
  readonly trusted: readonly [string, ...string[]];
  /** The keys of ServiceAccount tokens, with the signing one first. The array's identity changes only when they do. */
  readonly tokenKeys: readonly [Uint8Array, ...Uint8Array[]];
  /** The rotation in progress, for hosts that join during it. */
  readonly exchange: UnfinishedRotation | undefined;
  take(state: AuthorityState): void;
}

/** Returns the role of each CA on a member that has applied the rotation's current step. */
export function caStateInRotation(exchange: UnfinishedRotation): AuthorityState {
  const former = oldCaOf(exchange);
  const next = newCaOf(exchange);
  switch (exchange.step) {
    case 'Trusted':
    case 'Returning':
      return { signing: former, shown: former, other: next, exchange };
    case 'Signing':
      return { signing: next, shown: former, other: former, exchange };
    case 'Ended':
      return { signing: next, shown: next, exchange };
    case 'Canceled':
      return { signing: former, shown: former, exchange };
  }
}

export function createCurrentCaHolder(first: AuthorityState): CurrentCaHolder {
  const held = { now: describe(first) };
  return {
    get certPem() {
      return held.now.signing.certPem;
    },
    get keyPem() {
      return held.now.signing.keyPem;
    },
    get shown() {
      return held.now.shown;
    },
    get trusted() {
      return held.now.trusted;
    },
    get tokenKeys() {
      return held.now.tokenKeys;
    },
    get exchange() {
      return held.now.exchange;
    },
    take(state) {
      held.now = describe(state);
    },
  };
}

interface Described extends AuthorityState {
  readonly trusted: readonly [string, ...string[]];
  readonly tokenKeys: readonly [Uint8Array, ...Uint8Array[]];
}

function describe(state: AuthorityState): Described {
  const { signing, other } = state;
  const others = other === undefined ? [] : [other];
  return {
    ...state,
    trusted: [signing.certPem, ...others.map(({ certPem }) => certPem)],
    tokenKeys: [deriveTokenKey(signing.keyPem), ...others.map(({ keyPem }) => deriveTokenKey(keyPem))],
  };
}
