import { isDeepStrictEqual } from 'node:util';
import { commitWrite } from '../registry/commit-write.ts';
import { encodeJson } from '../schema/encode-json.ts';
import { valueAt } from '../../base/json-object.ts';
import { buildStatus, type Quota, readUse } from '../quota/quotas.ts';
import type { ControllerContext } from './controller-context.ts';
import { confineError } from '../../base/confine-error.ts';

/**
 * Writes that add usage update the quota's status themselves. This pass catches deletions and the usage that hosts report.
 */
export async function recountQuotaUsage(context: ControllerContext): Promise<void> {
  const { quotas, term, signal } = context;
  for (const quota of [...quotas.list()]) {
    const { entry, object, limits, namespace } = quota;
    const uses = confineError(
      entry.key,
      () => new Map(limits.map((limit) => [limit, readUse(limit.measure, namespace, quotas.usage)])),
    );
    if (uses === undefined) continue;
    const status = buildStatus(limits, (limit) => roundUse(quota, limit, uses.get(limit) ?? 0));
    if (isDeepStrictEqual(status, object['status'])) continue;
    const value = Buffer.from(encodeJson({ ...object, status }));
    const operation = { kind: 'put', key: entry.key, value } as const;
    const conditions = [{ key: entry.key, revision: entry.revision }];
    // A conflict means that another write has just updated the count.
    await commitWrite(context, { operation, conditions, isDryRun: false, term }, signal);
  }
}

/** Byte counts change with every host report, so keep the reported value until it is off by 1 % of the limit. */
function roundUse({ object }: Quota, { name, hard, measure }: Quota['limits'][number], use: number): number {
  if (measure.kind !== 'bytes') return use;
  const told = Number(valueAt(object, ['status', 'used', name]));
  return Math.abs(told - use) < hard / 100 ? told : use;
}
