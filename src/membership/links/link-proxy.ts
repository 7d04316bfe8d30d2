import { Agent } from 'node:http';
import type { Duplex } from 'node:stream';
import { apiError } from '../../api/api-error.ts';
import type { ClusterLink } from '../../api/generated/cluster-link.ts';
import { clusterLinks } from '../../api/generated/resources.ts';
import { linkTypeOf } from '../../api/link/link.ts';
import { musterGroup } from '../../api/meta.ts';
import type { KnownLink, ClusterLinkCache } from '../../apiserver/authn/links.ts';
import type { StreamedSubresource } from '../../apiserver/subresources/streamed-subresource.ts';
import type { Clock } from '../../base/clock.ts';
import { createDeadline } from '../../base/deadline.ts';
import { dialAny, buildPeerLinkTrust, buildPublicLinkTrust, type LinkTrust } from './dial-link.ts';
import { proxyToLinkedCluster } from './proxy-to-linked-cluster.ts';

interface Way {
  readonly trust: LinkTrust;
  /** Addresses that answered the last probe come first. */
  readonly addresses: readonly string[];
}

/** The connections of this member to one other cluster. */
interface Line {
  /** From `identifyPeer`. */
  readonly peer: string;
  readonly agent: Agent;
  readonly revoked: AbortController;
}

const dialMs = 10_000;
// Idle connections are closed soon, because a request fails if it reuses a connection to a host that was powered off.
const idleMs = 5_000;

/**
 * `clusterlinks/NAME/proxy/PATH`: forwards a request to the other cluster under the link's identity. RBAC controls access.
 */
export function createLinkProxy(links: ClusterLinkCache, clock: Clock): Disposable & StreamedSubresource {
  const lines = new Map<string, Line>();
  const end = (name: string, { agent, revoked }: Line): void => {
    lines.delete(name);
    revoked.abort(apiError('ServiceUnavailable', `the link ${name} is gone`));
    agent.destroy();
  };
  const endRevoked = (): void => {
    for (const [name, line] of lines) if (identifyPeer(links.find(name)) !== line.peer) end(name, line);
  };
  const unsubscribe = links.subscribe(endRevoked);
  return {
    group: musterGroup,
    plural: clusterLinks.plural,
    name: 'proxy',
    verbs: ['create', 'delete', 'get', 'patch', 'update'],
    find(name) {
      const known = links.find(name);
      if (known !== undefined) return { ...known.link };
      throw apiError(
        'ServiceUnavailable',
        `link ${name} not found; "muster cluster link list" lists the links`,
      );
    },
    async handle(asked) {
      const { name } = (asked.object as unknown as ClusterLink).metadata; // the ClusterLink was validated when stored
      const { addresses } = findWay(name, links.find(name));
      endRevoked();
      const line =
        lines.get(name) ??
        openLine(identifyPeer(links.find(name)), () => findWay(name, links.find(name)), clock);
      lines.set(name, line);
      const signal = AbortSignal.any([asked.signal, line.revoked.signal]);
      await proxyToLinkedCluster(
        { ...asked, signal },
        { name, agent: line.agent, preferred: addresses[0] ?? '' },
      );
    },
    [Symbol.dispose]() {
      unsubscribe();
      for (const [name, line] of lines) end(name, line);
    },
  };
}

/** Changes when the link is deleted or created again, and when a new pre-shared key replaces its peer. */
function identifyPeer(known: KnownLink | undefined): string {
  return `${known?.record.uid ?? ''} ${known?.record.peer?.fingerprint ?? ''}`;
}

function findWay(name: string, known: KnownLink | undefined): Way {
  const pending = () =>
    apiError(
      'ServiceUnavailable',
      `the link ${name} is not active; "muster cluster link info ${name}" shows why`,
    );
  if (known === undefined) throw pending();
  const {
    link,
    record: { peer, site },
  } = known;
  if (linkTypeOf(link) === 'inbound') {
    throw apiError(
      'BadRequest',
      `the link ${name} is inbound: only the other cluster can send requests through it`,
    );
  }
  const isConfirmed = site !== undefined && site.confirmed === link.spec.fingerprint;
  const trust = isConfirmed ? buildPublicLinkTrust(site) : peer && buildPeerLinkTrust(peer, known.context());
  if (trust === undefined) throw pending();
  const active = new Set(
    link.status?.members?.filter(({ state }) => state === 'Active').map(({ address }) => address),
  );
  const addresses = link.spec.addresses ?? peer?.addresses ?? [];
  return { trust, addresses: addresses.toSorted((a, b) => Number(active.has(b)) - Number(active.has(a))) };
}

function openLine(peer: string, find: () => Way, clock: Clock): Line {
  const revoked = new AbortController();
  const dial = async (): Promise<Duplex> => {
    using deadline = createDeadline(clock, dialMs, 'connecting', revoked.signal);
    const { addresses, trust } = find();
    return await dialAny(addresses, trust, clock, deadline.signal);
  };
  const agent = new Agent({ keepAlive: true, keepAliveMsecs: 15_000, timeout: idleMs });
  agent.createConnection = (_options, connected) => {
    const report = connected as (error: unknown, stream?: Duplex) => void; // Node ignores the stream if there is an error
    dial().then((stream) => report(null, stream), report);
    return undefined;
  };
  return { peer, agent, revoked };
}
