import { randomBytes } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import { isSameSecret } from '../../base/is-same-secret.ts';
import { readCookie } from '../../base/net/read-cookie.ts';

const lifeSeconds = 7 * 86_400;

/** Authenticates one browser. It has no state in the cluster, so it works without a quorum, and ends with the command. */
export class LocalLogin {
  readonly code = draw();
  readonly #secret = draw();
  readonly #cookieName: string;
  readonly #over = new AbortController();
  #isSpent = false;

  /** Browsers keep one set of cookies for all ports of a host. */
  constructor(port: number) {
    this.#cookieName = `muster-${port}`;
  }

  /** Aborts when the user signs out. */
  get signal(): AbortSignal {
    return this.#over.signal;
  }

  isOf({ headers }: IncomingMessage): boolean {
    return isSameSecret(readCookie(headers, this.#cookieName) ?? '', this.#secret);
  }

  /** Returns the value of `Set-Cookie` the first time that the correct code is given. */
  spend(code: string): string | undefined {
    if (this.#isSpent || !isSameSecret(code, this.code)) return undefined;
    this.#isSpent = true;
    return `${this.#cookieName}=${this.#secret}; Max-Age=${lifeSeconds}; Path=/; HttpOnly; SameSite=Strict`;
  }

  end(): void {
    this.#over.abort(new Error('the user signed out'));
  }
}

function draw(): string {
  return randomBytes(32).toString('base64url');
}
