import { once } from 'node:events';
import { Agent, request, type ClientRequest, type IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { apiError } from '../../api/api-error.ts';
import type { ClusterLink } from '../../api/generated/cluster-link.ts';
import { clusterLinks } from '../../api/generated/resources.ts';
import { linkTypeOf } from '../../api/link.ts';
import { musterGroup } from '../../api/meta.ts';
import type { KnownLink, Links } from '../../apiserver/authn/links.ts';
import { joinConnections } from '../../apiserver/http/join-connections.ts';
import { asUpgrade } from '../../apiserver/http/upgrade.ts';
import type {
  StreamedSubresource,
  SubresourceRequest,
} from '../../apiserver/subresources/streamed-subresource.ts';
import type { Clock } from '../../base/clock.ts';
import { createDeadline } from '../../base/deadline.ts';
import { describeError } from '../../base/describe-error.ts';
import { dialAny, trustPeer, trustSite, type LinkTrust } from './dial-link.ts';
import { headersBack, headersOn, pathBehind } from './proxied-head.ts';

interface Way {
  readonly trust: LinkTrust;
  /** Those that answered last come first. */
  readonly addresses: readonly string[];
}

/** The connections of this member to one other cluster. */
interface Line {
  readonly uid: string;
  readonly agent: Agent;
  readonly revoked: AbortController;
}

const dialMs = 10_000;
// A connection to a host that is off costs the request that is sent on it, so none is kept for long.
const idleMs = 5_000;
// Longer than the other cluster gives itself for a request. What has a body may take any time, but not without a byte.
const silenceMs = 150_000;

/** `clusterlinks/NAME/proxy/PATH`: asks the other cluster as the link's identity. Who may is for RBAC to say. */
export function createLinkProxy(links: Links, clock: Clock): Disposable & StreamedSubresource {
  const lines = new Map<string, Line>();
  const end = (name: string, { agent, revoked }: Line): void => {
    lines.delete(name);
    revoked.abort(apiError('ServiceUnavailable', `the link ${name} is gone`));
    agent.destroy();
  };
  const endRevoked = (): void => {
    for (const [name, line] of lines) if (links.find(name)?.record.uid !== line.uid) end(name, line);
  };
  const unsubscribe = links.subscribe(endRevoked);
  return {
    ...{ group: musterGroup, plural: clusterLinks.plural, name: 'proxy' },
    verbs: ['create', 'delete', 'get', 'patch', 'update'],
    find(name) {
      const known = links.find(name);
      if (known !== undefined) return { ...known.link };
      throw apiError(
        'ServiceUnavailable',
        `there is no link ${name}; "muster cluster link list" shows those that there are`,
      );
    },
    async handle(asked) {
      const { name, uid = '' } = (asked.object as unknown as ClusterLink).metadata; // the API server has validated it
      const { addresses } = findWay(name, links.find(name));
      endRevoked();
      const line = lines.get(name) ?? openLine(uid, () => findWay(name, links.find(name)), clock);
      lines.set(name, line);
      const signal = AbortSignal.any([asked.signal, line.revoked.signal]);
      await passOn({ ...asked, signal }, { name, agent: line.agent, preferred: addresses[0] ?? '' });
    },
    [Symbol.dispose]() {
      unsubscribe();
      for (const [name, line] of lines) end(name, line);
    },
  };
}

function findWay(name: string, known: KnownLink | undefined): Way {
  const pending = () =>
    apiError(
      'ServiceUnavailable',
      `the link ${name} is not active; "muster cluster link info ${name}" says why`,
    );
  if (known === undefined) throw pending();
  const {
    link,
    record: { peer, site },
  } = known;
  if (linkTypeOf(link) === 'inbound') {
    throw apiError(
      'BadRequest',
      `the link ${name} is inbound: the other cluster may ask this one, and not this one the other`,
    );
  }
  const isConfirmed = site !== undefined && site.confirmed === link.spec.fingerprint;
  const trust = isConfirmed ? trustSite(site) : peer && trustPeer(peer, known.context());
  if (trust === undefined) throw pending();
  const active = new Set(
    link.status?.members?.filter(({ state }) => state === 'Active').map(({ address }) => address),
  );
  const addresses = link.spec.addresses ?? peer?.addresses ?? [];
  return { trust, addresses: addresses.toSorted((a, b) => Number(active.has(b)) - Number(active.has(a))) };
}

function openLine(uid: string, find: () => Way, clock: Clock): Line {
  const revoked = new AbortController();
  const dial = async (): Promise<Duplex> => {
    using deadline = createDeadline(clock, dialMs, 'connecting', revoked.signal);
    const { addresses, trust } = find();
    return await dialAny(addresses, trust, clock, deadline.signal);
  };
  const agent = new Agent({ keepAlive: true, keepAliveMsecs: 15_000, timeout: idleMs });
  agent.createConnection = (_options, connected) => {
    const tell = connected as (error: unknown, stream?: Duplex) => void; // Node looks at no stream after an error
    dial().then((stream) => tell(null, stream), tell);
    return undefined;
  };
  return { uid, agent, revoked };
}

interface Target {
  readonly name: string;
  readonly agent: Agent;
  /** Names the pool: when another member is preferred, connections to the former one are not used again. */
  readonly preferred: string;
}

async function passOn(asked: SubresourceRequest, { name, agent, preferred }: Target): Promise<void> {
  const { request: incoming, response, signal, verb } = asked;
  const { method = 'GET', url = '/' } = incoming;
  const upgrade = asUpgrade(response);
  if (upgrade !== undefined && verb !== 'create')
    throw apiError('BadRequest', 'no other protocol is spoken at this path');
  // Whatever a client sends behind a request without a body would be read there as a request of its own.
  const hasBody = upgrade === undefined && method !== 'GET' && method !== 'HEAD';
  const headers = {
    ...headersOn(incoming.headers, { hasBody, isUpgrade: upgrade !== undefined }),
    host: preferred,
  };
  const outgoing = request({ agent, host: preferred, method, path: pathBehind(url), headers, signal });
  outgoing.on('error', () => undefined); // heard by who waits for the answer, or reads it
  outgoing.setTimeout(silenceMs, () => outgoing.destroy(new Error('it has fallen silent')));
  try {
    // Not a pipeline: a refusal comes before the end of the body, and has to reach the client.
    if (hasBody) incoming.pipe(outgoing).flushHeaders();
    else outgoing.end();
    const [answer, socket, head] = await waitForAnswer(outgoing, name, signal);
    // A watch, a log or a shell may have nothing to say for hours.
    if (!hasBody) (socket ?? answer.socket).setTimeout(0);
    if (socket === undefined) return await passAnswer(answer, asked);
    const cut = (): void => void socket.destroy();
    if (upgrade === undefined) {
      cut();
      throw apiError('ServiceUnavailable', `the cluster of link ${name} has switched protocols unasked`);
    }
    signal.addEventListener('abort', cut, { once: true });
    const rawHeaders = [
      'connection',
      'Upgrade',
      'upgrade',
      incoming.headers.upgrade ?? '',
      ...Object.entries(headersBack(answer.headers)).flat(),
    ];
    await joinConnections(upgrade, { answer: { rawHeaders }, socket, head });
  } finally {
    // Only a connection whose request and answer were both whole serves the next one.
    outgoing.destroy();
    incoming.unpipe().resume();
  }
}

async function waitForAnswer(
  outgoing: ClientRequest,
  name: string,
  signal: AbortSignal,
): Promise<[IncomingMessage, Socket?, Buffer?]> {
  try {
    return await Promise.race([
      once(outgoing, 'response', { signal }) as Promise<[IncomingMessage]>, // what the events carry
      once(outgoing, 'upgrade', { signal }) as Promise<[IncomingMessage, Socket, Buffer]>,
    ]);
  } catch (error) {
    signal.throwIfAborted();
    throw apiError(
      'ServiceUnavailable',
      `the cluster of link ${name} cannot be asked: ${describeError(error)}`,
    );
  }
}

async function passAnswer(answer: IncomingMessage, { response, signal }: SubresourceRequest): Promise<void> {
  const { statusCode = 0 } = answer;
  // A client would take that for a word about its own login.
  if (statusCode === 401) throw apiError('ServiceUnavailable', 'the other cluster does not know this link');
  response.writeHead(statusCode >= 200 && statusCode < 600 ? statusCode : 502, headersBack(answer.headers));
  response.flushHeaders();
  await pipeline(answer, response, { signal, end: false });
  const trailers = Object.entries(answer.trailers).filter(([name]) => name.startsWith('muster-'));
  if (trailers.length > 0) response.addTrailers(Object.fromEntries(trailers));
  response.end();
}
