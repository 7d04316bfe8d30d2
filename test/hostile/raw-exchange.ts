import { connect, type ConnectionOptions } from 'node:tls';
import type { ClientTls } from '../support/apiserver/api-client.ts';
import type { Answer } from './evaluate.ts';

const timeoutMs = 10_000;

/** Sends bytes as they are on a connection of their own; resolves with all that comes back until it ends. */
export function exchangeBytes(
  port: number,
  { caPem: ca, certPem: cert, keyPem: key }: ClientTls,
  bytes: Buffer,
  { alpn = 'http/1.1', quietMs = 150 }: { readonly alpn?: string; readonly quietMs?: number } = {},
): Promise<Buffer> {
  const login: ConnectionOptions = cert === undefined || key === undefined ? {} : { cert, key };
  return new Promise((resolve) => {
    const chunks: Buffer[] = [];
    const socket = connect({
      host: '127.0.0.1',
      port,
      servername: 'localhost',
      ca,
      ...login,
      ALPNProtocols: [alpn],
      rejectUnauthorized: false,
    });
    const late = setTimeout(() => socket.destroy(), timeoutMs);
    socket.on('secureConnect', () => {
      socket.setNoDelay(true).setTimeout(quietMs).write(bytes);
    });
    // Whoever has answered, or waits for more, is not waited for.
    socket.on('timeout', () => socket.destroy());
    socket.on('data', (chunk: Buffer) => chunks.push(chunk));
    socket.on('error', () => undefined); // Being cut off is an answer too.
    socket.on('close', () => {
      clearTimeout(late);
      resolve(Buffer.concat(chunks));
    });
  });
}

/** The whole answers in what a server has sent; throws where it is no HTTP. What was cut off at the end is left out. */
export function parseAnswers(bytes: Buffer): readonly Answer[] {
  const text = bytes.toString('latin1');
  const answers: Answer[] = [];
  let at = 0;
  while (at < text.length) {
    const headEnd = text.indexOf('\r\n\r\n', at);
    if (headEnd < 0) break;
    const [first = '', ...lines] = text.slice(at, headEnd).split('\r\n');
    const code = Number(/^HTTP\/1\.1 (\d{3}) [ -~]*$/u.exec(first)?.[1]);
    if (Number.isNaN(code)) throw new Error(`this is no answer of HTTP: ${text.slice(at, at + 200)}`);
    const headers = new Map(
      lines.map((line) => [line.split(':')[0]?.toLowerCase(), line.replace(/^[^:]*: */u, '')]),
    );
    const bodyStart = headEnd + 4;
    const contentType = headers.get('content-type') ?? '';
    if (headers.get('transfer-encoding') === 'chunked') {
      const { body, end } = joinChunks(text, bodyStart);
      if (end === undefined) break;
      answers.push({ code, contentType, text: body });
      at = end;
    } else {
      const length = Number(headers.get('content-length') ?? 0);
      at = bodyStart + length;
      if (at > text.length) break;
      answers.push({ code, contentType, text: text.slice(bodyStart, at) });
    }
  }
  return answers;
}

function joinChunks(text: string, start: number): { readonly body: string; readonly end?: number } {
  let body = '';
  let at = start;
  for (;;) {
    const lineEnd = text.indexOf('\r\n', at);
    if (lineEnd < 0) return { body };
    const size = Number.parseInt(text.slice(at, lineEnd), 16);
    if (Number.isNaN(size)) throw new Error(`this is no chunk: ${text.slice(at, at + 100)}`);
    const next = lineEnd + 2 + size + 2;
    if (next > text.length) return { body };
    if (size === 0) return { body, end: next };
    body += text.slice(lineEnd + 2, next - 2);
    at = next;
  }
}
