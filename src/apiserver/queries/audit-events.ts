import { apiError } from '../../api/api-error.ts';
import { auditEvents, type AuditSources } from '../../api/access/audit.ts';
import { namespaces } from '../../api/builtin.ts';
import { musterGroup } from '../../api/meta.ts';
import type { Clock } from '../../base/clock.ts';
import { FairQueue } from '../../base/fair-queue.ts';
import { raceWithAbort } from '../../base/race-with-abort.ts';
import type { StoreReader } from '../../consensus/store/store.ts';
import { viewStore } from '../admission/store-view.ts';
import type { AuditFilter } from '../audit/audit-entry.ts';
import type { LineFileOptions } from '../audit/line-file.ts';
import { readPage } from '../audit/read-page.ts';
import { findRateLimitKey } from '../authn/user.ts';
import { toBackingResourceAttributes, type Authorizer } from '../authz/authorizer.ts';
import type { KindRegistry } from '../registry/kind-registry.ts';
import { checkVerb, findResource, type Query, type QueryRequest } from './query.ts';

/** The other members, queried with the cluster's own identity. */
export interface OtherMembersClient {
  listNames(): readonly string[];
  /** A GET with a deadline. */
  ask(member: string, path: string, signal: AbortSignal): Promise<object>;
}

interface AuditQueryDeps {
  readonly log: LineFileOptions | undefined;
  readonly memberName: string;
  readonly others: OtherMembersClient | undefined;
  readonly authorizer: Authorizer;
  readonly registry: KindRegistry;
  readonly store: StoreReader;
  readonly clock: Clock;
}

/**
 * Returns one page of one member's log per request. The client merges the pages, so the server keeps no state.
 */
export function createAuditQuery(deps: AuditQueryDeps): Query {
  const { log, memberName, others, clock } = deps;
  // Serialize reads, so that only one window is in memory and a hung disk blocks only one thread.
  const queue = new FairQueue({ workers: 1 });
  return async (question): Promise<object> => {
    const { parameters, signal } = question;
    const filter = readFilter(deps, question);
    const member = parameters.get('member');
    if (member === null) {
      const members = [...new Set([memberName, ...(others?.listNames() ?? [])])].toSorted();
      return { members, now: new Date(clock.now()).toISOString() } satisfies AuditSources;
    }
    if (member !== memberName) return passOn(deps, question, member, filter);
    if (log === undefined) throw apiError('NotFound', `member ${memberName} has no audit log`);
    const cursor = parameters.get('cursor') ?? undefined;
    const read = async (): Promise<object> => {
      using _worker = await queue.take(findRateLimitKey(question.user.name), signal);
      return await readPage(log, memberName, filter, cursor);
    };
    return raceWithAbort(read(), signal);
  };
}

function passOn(
  { others }: AuditQueryDeps,
  { parameters, namespace, signal }: QueryRequest,
  member: string,
  { sinceMs }: AuditFilter,
): Promise<object> {
  // Forward only once: two members that disagree about a name, as during a rename, would otherwise loop.
  if (others?.listNames().includes(member) !== true || parameters.has('passedOn'))
    throw apiError('NotFound', `member "${member}" not found`);
  const query = new URLSearchParams(parameters);
  query.set('since', new Date(sinceMs).toISOString());
  query.set('passedOn', 'true');
  const scope = namespace === undefined ? '' : `/namespaces/${encodeURIComponent(namespace)}`;
  return others.ask(
    member,
    `/apis/${auditEvents.apiVersion}${scope}/${auditEvents.plural}?${query.toString()}`,
    signal,
  );
}

function readFilter(deps: AuditQueryDeps, question: QueryRequest): AuditFilter {
  const { parameters, namespace } = question;
  const kind = parameters.get('kind');
  const since = parameters.get('since');
  const sinceMs = since === null ? 0 : Date.parse(since);
  if (Number.isNaN(sinceMs))
    throw apiError('BadRequest', 'since must be a time such as 2027-01-31T12:00:00Z');
  return {
    namespace,
    sinceMs: Math.max(sinceMs, findEarliestMs(deps, question)),
    user: parameters.get('user') ?? undefined,
    kind:
      kind === null
        ? undefined
        : toBackingResourceAttributes({ verb: '', ...findResource(deps.registry, kind) }),
    name: parameters.get('name') ?? undefined,
    verbs: parameters.getAll('verb').map(checkVerb),
    isDenied: parameters.get('denied') === 'true',
  };
}

/**
 * Without cluster-wide permission, hide entries from before the namespace was created: an earlier one may have had another
 * tenant.
 */
function findEarliestMs(
  { authorizer, store, clock }: AuditQueryDeps,
  { user, namespace }: QueryRequest,
): number {
  const all = { verb: 'list', group: musterGroup, resource: auditEvents.plural };
  if (authorizer.decide(user, all).isAllowed) return 0;
  const created = viewStore(store).get(namespaces, { name: namespace ?? '' })?.metadata.creationTimestamp;
  return created === undefined ? clock.now() : Date.parse(created);
}
