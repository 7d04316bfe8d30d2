import { randomBytes, randomUUID } from 'node:crypto';
import { formatTimestamp } from '../../api/formats/timestamp.ts';
import { sessions } from '../../api/generated/resources.ts';
import type { Session } from '../../api/generated/session.ts';
import type { Clock } from '../../base/clock.ts';
import { createDeadline } from '../../base/deadline.ts';
import { sha256Hex } from '../../base/sha256-hex.ts';
import type { StoredEntry } from '../../consensus/store/store.ts';
import { type Exchange, headerOf } from '../http/exchange.ts';
import { sessionCookie } from './cookies.ts';
import {
  checkCredential,
  type Credential,
  type CredentialDeps,
  type VerifiedCredential,
} from './credentials.ts';
import type { StringCipher } from './string-cipher.ts';
import { findSession, putSession, type SessionStoreDeps, type StoredSession } from './session-store.ts';

export interface SessionDeps extends CredentialDeps, SessionStoreDeps {
  readonly seals: StringCipher;
  readonly clock: Clock;
}

/** How a Session's secret is issued. A secret of one kind is never accepted as the other. */
export type SessionSecretKind = 'code' | 'cookie';

export interface ValidSession extends VerifiedCredential, StoredSession {}

const lifeMs: Readonly<Record<SessionSecretKind, number>> = { code: 300_000, cookie: 12 * 3_600_000 };
const renewEveryMs = 3_600_000;
const renewalMs = 10_000;

/** Browser sessions. The store has a hash of each secret, so any member can check one from its own cache. */
export class Sessions {
  readonly #deps: SessionDeps;
  readonly #renewing = new Set<string>();

  constructor(deps: SessionDeps) {
    this.#deps = deps;
  }

  /** Creates a session. Returns undefined if the code that it is created from was redeemed concurrently. */
  async begin(
    { request, log, signal }: Exchange,
    use: SessionSecretKind,
    { credential, user, untilMs, entry }: VerifiedCredential & { readonly entry?: StoredEntry },
  ): Promise<{ readonly secret: string; readonly session: Session } | undefined> {
    const nowMs = this.#deps.clock.now();
    const secret = randomBytes(32).toString('base64url');
    const name = sessionNameOfSecret(use, secret);
    const endMs = Math.min(untilMs, nowMs + sessionCookie.lifeMs);
    const since = formatTimestamp(nowMs);
    const ready = { type: 'Ready', status: 'True', reason: 'Issued', message: '' } as const;
    const session: Session = {
      apiVersion: sessions.apiVersion,
      kind: sessions.kind,
      metadata: { name, uid: randomUUID(), creationTimestamp: since, generation: 1 },
      spec: {
        user: user.name,
        by: credential.by,
        address: log.address ?? '',
        userAgent: (headerOf(request, 'user-agent') ?? '').slice(0, 256),
        expiresAt: formatTimestamp(Math.min(endMs, nowMs + lifeMs[use])),
        ...(use === 'code' ? { isCode: true } : {}),
        seal: await this.#deps.seals.close(name, credential, endMs),
      },
      status: { observedGeneration: 1, conditions: [{ ...ready, lastTransitionTime: since }] },
    };
    return (await putSession(this.#deps, { session, former: entry }, signal))
      ? { secret, session }
      : undefined;
  }

  /** Looks the session up in this member's cache. */
  async find(use: SessionSecretKind, secret: string): Promise<ValidSession | undefined> {
    const stored = findSession(this.#deps.store, sessionNameOfSecret(use, secret));
    const opened = stored === undefined ? undefined : await this.#open(stored.session);
    if (stored === undefined || opened === undefined) return undefined;
    const user = await checkCredential(opened.content, this.#deps);
    return user && { ...stored, user, credential: opened.content, untilMs: opened.untilMs };
  }

  /** Whether the session can never be used again. Does not ask the identity provider, so that its outage ends no session. */
  async isOver(session: Session): Promise<boolean> {
    const opened = await this.#open(session);
    if (opened === undefined) return true;
    const isProviders = opened.content.by === 'Token' && !session.spec.user.startsWith('system:');
    return !isProviders && (await checkCredential(opened.content, this.#deps)) === undefined;
  }

  /** Extends the session in the background. Without quorum, it is left for a later request. */
  renew({ session, entry, untilMs }: ValidSession): void {
    const { clock, store } = this.#deps;
    const { metadata, spec, status } = session;
    const endMs = Math.min(untilMs, clock.now() + lifeMs.cookie);
    if (endMs - Date.parse(spec.expiresAt) < renewEveryMs) return;
    if (store.leadership.leader === undefined || this.#renewing.has(metadata.name)) return;
    const generation = (metadata.generation ?? 0) + 1;
    const renewed: Session = {
      ...session,
      metadata: { ...metadata, generation },
      spec: { ...spec, expiresAt: formatTimestamp(endMs) },
      status: { ...status, observedGeneration: generation },
    };
    const write = async (): Promise<void> => {
      using deadline = createDeadline(clock, renewalMs, 'renewing a session');
      await putSession(this.#deps, { session: renewed, former: entry }, deadline.signal);
    };
    this.#renewing.add(metadata.name);
    void write()
      .catch(() => undefined) // the next request tries again
      .finally(() => this.#renewing.delete(metadata.name));
  }

  async #open({ metadata, spec }: Session) {
    const { clock, seals } = this.#deps;
    const opened =
      Date.parse(spec.expiresAt) > clock.now() ? await seals.open(metadata.name, spec.seal) : undefined;
    return opened && { ...opened, content: opened.content as Credential }; // only credentials are sealed under a session's name
  }
}

export function sessionNameOfSecret(use: SessionSecretKind, secret: string): string {
  return sha256Hex(`${use} ${secret}`).slice(0, 40);
}
