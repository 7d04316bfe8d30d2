import { succeedsWithin } from '../../base/deadline.ts';
import type { Clock } from '../../base/clock.ts';
import type { Store } from '../../consensus/store/store.ts';
import { type HttpResponse, textResponse, unknownPathResponse } from '../http/response.ts';
import type { KindRegistry } from '../registry/kind-registry.ts';
import type { PathHandler } from './path-handler.ts';

/** Returns a description of the problem, or undefined if the check passes. */
export type HealthCheck = () => Promise<string | undefined> | string | undefined;
type Checks = ReadonlyMap<string, HealthCheck>;

export interface HealthDeps {
  readonly store: Store;
  readonly registry: Pick<KindRegistry, 'list'>;
  readonly clock: Clock;
  readonly stopping: AbortSignal;
}

const readMs = 2_000; // a probe usually gives up soon after
const ownGroup = 'muster.dev';

/** `livez` checks only this process. `readyz` also checks that it can serve requests. */
export function createHealthHandler(
  deps: HealthDeps,
  more: Readonly<Record<string, HealthCheck>> = {},
): PathHandler {
  const alive = new Map<string, HealthCheck>([['ping', () => undefined]]);
  const ready = new Map([...alive, ...Object.entries(readinessChecks(deps)), ...Object.entries(more)]);
  const endpoints = new Map<string, Checks>([
    ['healthz', alive],
    ['livez', alive],
    ['readyz', ready],
  ]);
  return ({ url }) => {
    const [name = '', check, ...rest] = url.pathname.split('/').filter((segment) => segment !== '');
    const checks = endpoints.get(name);
    if (checks === undefined || rest.length > 0) return undefined;
    if (check === undefined) return report(name, checks, url.searchParams);
    const single = checks.get(check);
    return single === undefined
      ? unknownPathResponse
      : report(name, new Map([[check, single]]), url.searchParams);
  };
}

function readinessChecks({ store, registry, clock, stopping }: HealthDeps): Record<string, HealthCheck> {
  const { leadership } = store;
  return {
    leader: () => (leadership.leader === undefined ? 'this member knows of no store leader' : undefined),
    async store() {
      if (leadership.leader === undefined) return 'consistent reads need a leader';
      if (await succeedsWithin(clock, readMs, (until) => store.readBarrier(until), stopping))
        return undefined;
      return `the leader ${leadership.leader} does not answer this member's reads`;
    },
    kinds: () =>
      registry.list().some(({ served }) => served.group === ownGroup)
        ? undefined
        : `the kinds of ${ownGroup} are not defined yet`,
    shutdown: () => (stopping.aborted ? 'this member is shutting down' : undefined),
  };
}

async function report(endpoint: string, checks: Checks, query: URLSearchParams): Promise<HttpResponse> {
  const excluded = new Set(query.getAll('exclude').filter((name) => name !== ''));
  const findings = await Promise.all(
    [...checks].map(async ([name, check]) => {
      if (excluded.has(name)) return { line: `[+]${name} excluded: ok`, isGood: true };
      const problem = await check();
      if (problem === undefined) return { line: `[+]${name} ok`, isGood: true };
      return { line: `[-]${name} failed: ${problem}`, isGood: false };
    }),
  );
  const isGood = findings.every((finding) => finding.isGood);
  const listing = [
    ...findings.map(({ line }) => line),
    ...warnings([...excluded].filter((name) => !checks.has(name))),
    `${endpoint} check ${isGood ? 'passed' : 'failed'}`,
  ];
  const text = `${listing.join('\n')}\n`;
  if (!isGood) return textResponse(500, text);
  return textResponse(200, query.has('verbose') ? text : 'ok');
}

function warnings(unknown: readonly string[]): readonly string[] {
  if (unknown.length === 0) return [];
  const names = unknown.map((name) => JSON.stringify(name)).join(', ');
  return [`warn: some health checks cannot be excluded: no matches for ${names}`];
}
