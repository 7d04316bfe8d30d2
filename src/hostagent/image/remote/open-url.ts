import { once } from 'node:events';
import { request as requestPlain, type IncomingMessage } from 'node:http';
import { request as requestTls } from 'node:https';
import { isIP, type LookupFunction } from 'node:net';
import type { ImageRemote } from '../../../api/generated/image-remote.ts';
import type { Clock } from '../../../base/clock.ts';
import { createDeadline } from '../../../base/deadline.ts';
import { resolveName } from '../../../base/net/resolve-name.ts';
import { HostError } from '../../exec/host-error.ts';
import { isPublicAddress } from './is-public-address.ts';

export interface Web {
  readonly clock: Clock;
  readonly listRemotes: () => readonly ImageRemote[];
}

const answerMs = 30_000;
const stalledMs = 30_000;
const mostHops = 5;
const redirects: readonly number[] = [301, 302, 303, 307, 308];
const missing: readonly number[] = [401, 403, 404, 410];

/**
 * Asks a server for a file, and answers when it begins. Whoever may write an Image chooses the url, and this host reaches more
 * than they do: so only what an administrator has named as a remote is asked under an address that is not public. This
 * holds for wherever a server sends us on to as well.
 */
export async function openUrl(
  web: Web,
  wanted: string,
  headers: Readonly<Record<string, string>>,
  signal: AbortSignal,
): Promise<IncomingMessage> {
  let url = new URL(wanted);
  for (let hops = 0; hops <= mostHops; hops += 1) {
    const answer = await ask(web, url, headers, signal);
    const { statusCode = 0 } = answer;
    if (statusCode === 200 || statusCode === 206) return answer;
    answer.destroy();
    const next = redirects.includes(statusCode) ? URL.parse(answer.headers.location ?? '', url.href) : null;
    if (next === null) {
      const code = missing.includes(statusCode) ? 'NotSupported' : 'Unavailable';
      throw new HostError(code, `fetching ${url.href}: its server answered ${statusCode}`);
    }
    if (next.protocol !== 'https:' && next.protocol !== url.protocol) {
      throw new HostError('NotSupported', `fetching ${url.href}: its server redirects to ${next.protocol}`);
    }
    url = next;
  }
  throw new HostError('NotSupported', `fetching ${wanted}: its server redirects too often`);
}

/** Whether a url lies in the folder of another one. */
export function isBelow(url: URL, folder: string): boolean {
  const base = folderUrl(folder);
  // A slash in disguise may lead out of the folder once the server has read it.
  return url.href.startsWith(base.href) && !/%2f|%5c/i.test(url.pathname);
}

export function folderUrl(folder: string): URL {
  return new URL(folder.replace(/\/*$/, '/'));
}

async function ask(
  { clock, listRemotes }: Web,
  url: URL,
  headers: Readonly<Record<string, string>>,
  signal: AbortSignal,
): Promise<IncomingMessage> {
  const remote = listRemotes().find(({ spec }) => isBelow(url, spec.url));
  const host = url.hostname.replace(/^\[|\]$/g, '');
  // An address is connected to without being looked up.
  if (remote === undefined && isIP(host) !== 0 && !isPublicAddress(host)) throw refuseAddress(host);
  const deadline = createDeadline(clock, answerMs, `waiting for ${url.host}`, signal);
  const request = url.protocol === 'https:' ? requestTls : requestPlain;
  const asked = request(url, {
    agent: false,
    signal: deadline.signal,
    timeout: stalledMs,
    headers: { 'user-agent': 'muster', 'accept-encoding': 'identity', ...headers },
    ...(remote === undefined ? { lookup: lookUpPublic } : {}),
    ...(remote?.spec.caBundle === undefined ? {} : { ca: remote.spec.caBundle }),
  });
  asked.end();
  try {
    const [answer] = (await once(asked, 'response')) as [IncomingMessage]; // what the event carries
    deadline.lift();
    answer.once('close', () => deadline[Symbol.dispose]());
    // Who reads it hears of an error there; who has stopped reading has no use for one.
    answer.on('error', () => undefined);
    asked.on('error', () => undefined);
    asked.once('timeout', () => {
      answer.destroy(new Error(`nothing came for ${stalledMs} ms`));
    });
    return answer;
  } catch (cause) {
    const { signal: until } = deadline;
    deadline[Symbol.dispose]();
    signal.throwIfAborted();
    if (cause instanceof HostError) throw cause;
    throw new HostError('Unavailable', `fetching ${url.href}`, {
      cause: until.aborted ? until.reason : cause,
    });
  }
}

/** What is looked up is what is connected to: the answer to a second question might be another one. */
export const lookUpPublic: LookupFunction = (host, options, callback) => {
  resolveName(host).then(
    (found) => {
      const open = found.filter(({ address }) => isPublicAddress(address));
      const [first] = open;
      if (first === undefined) callback(refuseAddress(host), '', 4);
      else if (options.all === true) callback(null, open);
      else callback(null, first.address, first.family);
    },
    (error: unknown) => {
      callback(error as Error, '', 4); // of the resolver
    },
  );
};

export function refuseAddress(host: string): HostError {
  const advice = 'an administrator can let everybody have images from there with an ImageRemote';
  return new HostError('NotSupported', `${host} is not on the public Internet; ${advice}`);
}
