import { randomBytes } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { extname, join } from 'node:path';
import { webPaths } from '../../api/access/web-session.ts';
import { ignoreCodes } from '../../base/system-code-of.ts';
import { parseAccept } from '../http/accept.ts';
import { type HttpResponse, textResponse, unknownPathResponse } from '../http/response.ts';
import { type Exchange, headerOf } from '../http/exchange.ts';

const assetsPath = '/ui/assets/';
const assetName = /^\w[\w.-]{0,200}$/;
const contentTypes: ReadonlyMap<string, string> = new Map([
  ['.css', 'text/css; charset=utf-8'],
  ['.ico', 'image/x-icon'],
  ['.js', 'text/javascript; charset=utf-8'],
  ['.json', 'application/json; charset=utf-8'],
  ['.map', 'application/json; charset=utf-8'],
  ['.png', 'image/png'],
  ['.svg', 'image/svg+xml'],
  ['.txt', 'text/plain; charset=utf-8'],
  ['.webmanifest', 'application/manifest+json'],
  ['.woff2', 'font/woff2'],
]);
/** The supported compression formats, in order of preference. */
const packings = [
  { encoding: 'br', suffix: '.br' },
  { encoding: 'gzip', suffix: '.gz' },
];

/** Reads the files on every request. Browsers cache the assets, and a new build then needs no restart. */
export async function servePage(exchange: Exchange, directory: string | undefined): Promise<HttpResponse> {
  const { pathname, search } = exchange.url;
  if (!pathname.startsWith(webPaths.page)) return redirectTo(webPaths.page + search);
  if (pathname.startsWith(assetsPath))
    return serveAsset(exchange, directory, pathname.slice(assetsPath.length));
  const html = await readIfThere(directory, 'index.html');
  if (html === undefined)
    return textResponse(
      404,
      'This release was built without the web page: build/web/index.html is missing.\n',
    );
  const nonce = randomBytes(18).toString('base64');
  return {
    code: 200,
    contentType: 'text/html; charset=utf-8',
    body: html.toString().replaceAll('__NONCE__', nonce),
    headers: { ...describeSafety(`'self' 'nonce-${nonce}'`), 'cache-control': 'no-store' },
  };
}

export function redirectTo(location: string): HttpResponse {
  const headers = { location, 'cache-control': 'no-store', 'referrer-policy': 'no-referrer' };
  return { ...textResponse(302, ''), headers };
}

async function serveAsset(
  { request }: Exchange,
  directory: string | undefined,
  name: string,
): Promise<HttpResponse> {
  if (!assetName.test(name)) return unknownPathResponse;
  const accepted = parseAccept(headerOf(request, 'accept-encoding'))
    .filter(({ parameters }) => Number(parameters.get('q') ?? 1) > 0)
    .map(({ type }) => type);
  const forms = [...packings.filter(({ encoding }) => accepted.includes(encoding)), undefined];
  for (const form of forms) {
    const body = await readIfThere(directory, join('assets', name + (form?.suffix ?? '')));
    if (body === undefined) continue;
    const headers = {
      ...describeSafety("'self'"),
      'cache-control': 'public, max-age=31536000, immutable',
      vary: 'Accept-Encoding',
      ...(form === undefined ? {} : { 'content-encoding': form.encoding }),
    };
    const contentType = contentTypes.get(extname(name)) ?? 'application/octet-stream';
    return { code: 200, contentType, body, headers, isFinal: true };
  }
  return unknownPathResponse;
}

function describeSafety(styles: string): Record<string, string> {
  const policy = [
    "default-src 'none'",
    "script-src 'self'",
    `style-src ${styles}`,
    "img-src 'self' data:",
    "font-src 'self'",
    "connect-src 'self'",
    "worker-src 'self'",
    "manifest-src 'self'",
    "base-uri 'none'",
    "form-action 'none'",
    "frame-ancestors 'none'",
    "require-trusted-types-for 'script'",
    'trusted-types muster',
  ];
  return {
    'content-security-policy': policy.join('; '),
    'cross-origin-opener-policy': 'same-origin',
    'cross-origin-resource-policy': 'same-origin',
    'referrer-policy': 'no-referrer',
    'x-content-type-options': 'nosniff',
  };
}

async function readIfThere(directory: string | undefined, file: string): Promise<Buffer | undefined> {
  if (directory === undefined) return undefined;
  return readFile(join(directory, file)).catch(ignoreCodes('ENOENT', 'EISDIR', 'ENOTDIR'));
}
