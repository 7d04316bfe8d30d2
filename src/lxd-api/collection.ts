import { toLxdName } from '../api/formats/lxd-name.ts';
import { defaultNamespace } from '../api/names.ts';
import { createEventLoopYielder } from '../base/pacer.ts';
import { parseFilter } from '../lxd/views/parse-filter.ts';
import type { Call } from './call.ts';
import { stringifyWithLxdNames, syncResponse, type Reply } from './reply.ts';

/** Returns `/1.0/SEGMENTS`, with `?project=` unless that is the default one. */
export function pathOf(segments: readonly string[], project = defaultNamespace): string {
  const query = project === defaultNamespace ? '' : `?project=${encodeURIComponent(toLxdName(project))}`;
  // A reference can be any text, and half of a surrogate pair cannot be encoded.
  return `/1.0/${segments.map((one) => encodeURIComponent(toLxdName(one).toWellFormed())).join('/')}${query}`;
}

/** Replies with the objects that pass `?filter=`, or without `?recursion=` with their paths. */
export async function replyWithList<T extends object>(
  { clock, query, recursion }: Pick<Call, 'clock' | 'query' | 'recursion'>,
  views: readonly T[],
  locate: (view: T) => string,
): Promise<Reply> {
  const filter = query.get('filter') ?? '';
  const passes = parseFilter(filter);
  const pace = createEventLoopYielder(clock);
  const chosen = [];
  for (const view of views) {
    if (passes(filter === '' ? view : (JSON.parse(stringifyWithLxdNames(view)) as T))) chosen.push(view);
    await pace();
  }
  return syncResponse(recursion === 0 ? chosen.map(locate) : chosen);
}

export function isQueryFlagSet({ query }: Pick<Call, 'query'>, name: string): boolean {
  return /^(true|1|yes|on)$/i.test(query.get(name) ?? '');
}

/** With `?all-projects=true`, returns a call whose `listObjects` covers every project that the caller may see. */
export function widenToAllProjects(call: Call): Call {
  return isQueryFlagSet(call, 'all-projects') ? acrossProjects(call) : call;
}

export function acrossProjects(call: Call): Call {
  return { ...call, namespace: '', listProjects: () => listPossibleProjects(call) };
}

/** The projects in which a caller without cluster-wide rights may have some. Checks no permission. */
export function listPossibleProjects({ caller, namespace }: Call): readonly string[] {
  const bound = caller.listBoundNamespaces?.() ?? [];
  return [...new Set([namespace || defaultNamespace, defaultNamespace, ...bound])].sort();
}
