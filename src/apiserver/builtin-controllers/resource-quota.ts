import { isDeepStrictEqual } from 'node:util';
import { commitWrite } from '../registry/commit-write.ts';
import { encodeJson } from '../schema/encode-json.ts';
import { valueAt } from '../../base/json-object.ts';
import { buildStatus, type Quota, readUse } from '../quota/quotas.ts';
import type { ControllerContext } from './controller-context.ts';

/** Writes that add something bring the count along; what goes, and what hosts report, is noticed here. */
export async function countQuotas(context: ControllerContext): Promise<void> {
  const { quotas, term, signal } = context;
  for (const quota of [...quotas.list()]) {
    const { entry, object, limits, namespace } = quota;
    const uses = new Map(limits.map((limit) => [limit, readUse(limit.measure, namespace, quotas.usage)]));
    const status = buildStatus(limits, (limit) => roundUse(quota, limit, uses.get(limit) ?? 0));
    if (isDeepStrictEqual(status, object['status'])) continue;
    const value = Buffer.from(encodeJson({ ...object, status }));
    const operation = { kind: 'put', key: entry.key, value } as const;
    const conditions = [{ key: entry.key, revision: entry.revision }];
    // A conflict means that somebody has counted meanwhile.
    await commitWrite(context, { operation, conditions, isDryRun: false, term }, signal);
  }
}

/** Bytes change with every report of a host: as long as they differ by less than a hundredth, what is told stays. */
function roundUse({ object }: Quota, { name, hard, measure }: Quota['limits'][number], use: number): number {
  if (measure.kind !== 'bytes') return use;
  const told = Number(valueAt(object, ['status', 'used', name]));
  return Math.abs(told - use) < hard / 100 ? told : use;
}
