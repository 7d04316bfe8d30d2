import assert from 'node:assert/strict';
import fc, { type Arbitrary } from 'fast-check';
import type { Attack } from './attack.ts';
import { evaluateAnswer } from './evaluate.ts';
import { exchangeBytes, parseAnswers } from './raw-exchange.ts';
import { loginNames, type LoginName, type Target } from './target.ts';
import { oddText, pathname, query } from './targets.ts';

interface RawRequest {
  readonly method: string;
  readonly target: string;
  readonly version: string;
  readonly headers: readonly (readonly [string, string])[];
  readonly framing: Framing;
  readonly body: string;
}

type Framing = 'both' | 'chunked' | 'long' | 'none' | 'right' | 'short' | 'twice' | 'wrong chunks';

interface Conversation {
  readonly login: LoginName;
  readonly requests: readonly RawRequest[];
  /** Bytes of the last request that are not sent. */
  readonly missing: number;
}

const odd = <T>(usual: Arbitrary<T>, unusual: Arbitrary<T>): Arbitrary<T> =>
  fc.oneof({ weight: 6, arbitrary: usual }, { weight: 1, arbitrary: unusual });

const header: Arbitrary<readonly [string, string]> = fc.tuple(
  odd(
    fc.constantFrom(
      ...[
        'Accept',
        'Accept-Encoding',
        'Authorization',
        'Connection',
        'Content-Encoding',
        'Content-Type',
        'Cookie',
      ],
      ...['Expect', 'Host', 'If-None-Match', 'Impersonate-User', 'Impersonate-Group', 'Impersonate-Extra-a'],
      ...[
        'Muster-Leader-Term',
        'Origin',
        'Range',
        'TE',
        'Trailer',
        'Upgrade',
        'User-Agent',
        'X-Forwarded-For',
      ],
    ),
    oddText,
  ),
  fc.oneof(
    oddText,
    fc.constantFrom(
      ...[
        'application/json',
        'application/json;as=Table;v=v1;g=meta.k8s.io',
        'application/yaml;q=0.5,*/*',
        'gzip',
      ],
      ...[
        'Bearer a.b.c',
        'Basic eA==',
        'upgrade',
        'websocket',
        'SPDY/3.1',
        'h2c',
        '100-continue',
        'close',
        'chunked',
      ],
    ),
  ),
);

const rawRequest: Arbitrary<RawRequest> = fc.record({
  method: odd(
    fc.constantFrom('GET', 'POST', 'PUT', 'PATCH', 'DELETE', 'HEAD', 'OPTIONS'),
    fc.constantFrom('CONNECT', 'TRACE', 'PRI', 'get', '', 'GET GET', 'M-SEARCH'),
  ),
  target: odd(
    fc.tuple(pathname, query).map((parts) => parts.join('')),
    fc.constantFrom('*', 'http://x/api', 'https://[::1/api', 'x:443', '', '/%', '\0', '/api /v1'),
  ),
  version: odd(
    fc.constant('HTTP/1.1'),
    fc.constantFrom('HTTP/1.0', 'HTTP/2.0', 'HTTP/0.9', 'HTTP/1.10', '', 'ICY'),
  ),
  headers: fc.array(header, { maxLength: 4 }),
  framing: odd(
    fc.constantFrom<Framing[]>('right', 'none', 'chunked'),
    fc.constantFrom<Framing[]>('both', 'long', 'short', 'twice', 'wrong chunks'),
  ),
  body: fc.oneof(
    fc.constantFrom('', '{}', '{"kind":"ConfigMap","metadata":{"name":"one"}}'),
    fc.string({ maxLength: 30 }),
  ),
});

/** Raw HTTP/1: targets, heads, lengths, chunks, pipelines, upgrades, and requests that are never finished. */
export function createHttp1Attack({ port, logins }: Target): Attack<Conversation> {
  return {
    inputs: 2_000,
    atOnce: 60,
    input: fc.record({
      login: fc.constantFrom(...loginNames),
      requests: fc.array(rawRequest, { minLength: 1, maxLength: 3 }).map(withHeadLast),
      missing: odd(fc.constant(0), fc.nat(60)),
    }),
    async send({ login, requests, missing }) {
      const bytes = Buffer.concat(requests.map(encodeRequest));
      const answer = await exchangeBytes(port, logins[login], bytes.subarray(0, bytes.length - missing));
      const answers = parseAnswers(answer).filter(({ code }) => code !== 100);
      assert(answers.length <= requests.length + 1, 'more answers than questions');
      for (const one of answers) evaluateAnswer(one);
    },
  };
}

/** The answer to HEAD has a length and no body: what follows it could not be told apart. */
function withHeadLast(requests: readonly RawRequest[]): readonly RawRequest[] {
  return requests.map((one, at) =>
    one.method === 'HEAD' && at < requests.length - 1 ? { ...one, method: 'GET' } : one,
  );
}

function encodeRequest({ method, target, version, headers, framing, body }: RawRequest): Buffer {
  const lines = headers.map(([name, value]) => `${name}: ${value}`);
  const head = [
    `${method} ${target} ${version}`,
    'Host: localhost',
    ...lines,
    ...framingLines(framing, body),
  ];
  const sent =
    framing === 'chunked' || framing === 'both'
      ? `${body.length.toString(16)}\r\n${body}\r\n0\r\n\r\n`
      : body;
  return Buffer.from(
    `${head.join('\r\n')}\r\n\r\n${framing === 'wrong chunks' ? `zz\r\n${body}` : sent}`,
    'latin1',
  );
}

function framingLines(framing: Framing, body: string): readonly string[] {
  const length = (bytes: number): string => `Content-Length: ${bytes}`;
  const chunked = 'Transfer-Encoding: chunked';
  switch (framing) {
    case 'none':
      return [];
    case 'right':
      return [length(body.length)];
    case 'long':
      return [length(body.length + 1_000_000)];
    case 'short':
      return [length(Math.max(0, body.length - 3))];
    case 'twice':
      return [length(body.length), length(3)];
    case 'both':
      return [length(body.length), chunked];
    case 'chunked':
    case 'wrong chunks':
      return [chunked];
  }
}
