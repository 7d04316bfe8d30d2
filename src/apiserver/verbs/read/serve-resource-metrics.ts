import type { KubernetesObject } from '../../../api/meta.ts';
import { formatTimestamp } from '../../../api/formats/timestamp.ts';
import { notFound } from '../../registry/refusals.ts';
import type { JsonObject } from '../../../base/json-object.ts';
import { getObject } from './get-object.ts';
import { listObjects } from './list-objects.ts';
import type { ReadDeps } from './read-revision.ts';
import type { PlainJsonResult, ResourceContext } from '../resource-context.ts';

export interface Usage {
  readonly atMs: number;
  readonly windowMs: number;
  /** The average number of busy CPUs. */
  readonly cpuCount: number;
  readonly memoryBytes: number;
}

/** Returns the current usage of Instances and Members by uid. Objects whose usage is unknown are omitted. */
export type ReadUsage = (
  objects: readonly KubernetesObject[],
  signal: AbortSignal,
) => Promise<ReadonlyMap<string, Usage>>;

export interface ResourceMetricsDeps extends ReadDeps {
  readonly readUsage: ReadUsage;
}

/** Serves Kubernetes' metrics API. `behind` refers to the objects that are measured. */
export async function serveResourceMetrics(
  deps: ResourceMetricsDeps,
  context: ResourceContext,
  behind: ResourceContext,
): Promise<PlainJsonResult> {
  const { kind, info, exchange } = context;
  const measure = async (objects: readonly JsonObject[]): Promise<readonly JsonObject[]> => {
    const known = objects as unknown as readonly KubernetesObject[]; // the object was validated when stored
    const usages = await deps.readUsage(known, exchange.signal);
    return known.flatMap((object) => {
      const usage = usages.get(object.metadata.uid ?? '');
      const shown = kind.served.view?.show(object as unknown as JsonObject);
      return usage === undefined ? [] : [{ ...shown, ...showUsage(usage, kind.served.namespaced) }];
    });
  };
  if (info.name !== undefined) {
    const [body] = await measure([(await getObject(deps, behind)).object]);
    if (body === undefined) throw notFound(kind, info.name);
    return { kind: 'plain', code: 200, body };
  }
  const { entries, revision } = await listObjects(deps, context);
  const items = await measure(entries.map((entry) => behind.kind.codec.decode(entry)));
  const metadata = { resourceVersion: `${revision}` };
  const body = { kind: kind.served.listKind, apiVersion: kind.apiVersion, metadata, items };
  return { kind: 'plain', code: 200, body };
}

function showUsage({ atMs, windowMs, cpuCount, memoryBytes }: Usage, isInstance: boolean): JsonObject {
  const usage = { cpu: `${Math.round(cpuCount * 1e9)}n`, memory: `${Math.round(memoryBytes / 1024)}Ki` };
  return {
    timestamp: formatTimestamp(atMs),
    window: `${(windowMs / 1_000).toFixed(3)}s`,
    ...(isInstance ? { containers: [{ name: 'instance', usage }] } : { usage }),
  };
}
