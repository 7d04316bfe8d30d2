import assert from 'node:assert/strict';

export interface Answer {
  readonly code: number;
  readonly contentType: string;
  readonly text: string;
}

/** The only ones with which a member may say that it is not the client's fault; it has to say what is. */
const honestFailures = new Set([503, 504, 507]);
const maxAnswerBytes = 8 * 1024 * 1024;

/** Throws unless the answer is one that a client of Kubernetes can use. */
export function evaluateAnswer({ code, contentType, text }: Answer): void {
  const seen = `${code} ${contentType}: ${text.slice(0, 500)}`;
  assert(code >= 200 && code < 600, `no code of HTTP: ${seen}`);
  assert(text.length < maxAnswerBytes, `an answer of ${text.length} bytes`);
  if (code < 400 || text === '') return;
  // What is not served at all has Kubernetes' own plain words.
  if (code === 404 && contentType.startsWith('text/plain')) return;
  assert(contentType.startsWith('application/json'), `not a Status: ${seen}`);
  const status = JSON.parse(text) as Readonly<Record<string, unknown>>;
  assert.equal(status['kind'], 'Status', seen);
  assert.equal(status['code'], code, seen);
  assert(typeof status['message'] === 'string' && status['message'] !== '', `it gave no reason: ${seen}`);
  if (code >= 500) assert(honestFailures.has(code), `a fault of the member: ${seen}`);
}
