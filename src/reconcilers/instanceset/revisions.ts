import { formatTimestamp } from '../../api/formats/timestamp.ts';
import type { InstanceSet, InstanceSetStatusRevision } from '../../api/generated/instance-set.ts';
import type { Instance } from '../../api/generated/instance.ts';
import { hashTemplate, readTemplateHash } from '../../api/instance/instance-set.ts';
import { rolloutSettings } from '../../api/instance/rollout.ts';

const changeCauseAnnotation = 'kubernetes.io/change-cause';
const maxBytes = 256 * 1024;

/** Returns the history with the current template last. A template that a replica has, or may be rolled back to, is never dropped. */
export function recordRevisions(
  set: InstanceSet,
  owned: readonly Instance[],
  nowMs: number,
): InstanceSetStatusRevision[] {
  const { revisions = [], stableHash, rollout } = set.status ?? {};
  const hash = hashTemplate(set);
  const last = revisions.at(-1);
  const changeCause = set.metadata.annotations?.[changeCauseAnnotation]?.slice(0, 256);
  const current = {
    ...(last?.hash === hash
      ? last
      : {
          revision: (last?.revision ?? 0) + 1,
          hash,
          createdAt: formatTimestamp(nowMs),
          template: set.spec.template,
        }),
    ...(changeCause !== undefined && { changeCause }),
  };
  const needed = new Set([
    stableHash,
    ...owned.map(readTemplateHash),
    ...(rollout?.replicas ?? []).map((one) => one.hash),
  ]);
  const { historyLimit } = rolloutSettings(set);
  let bytes = 0;
  const former = revisions
    .filter((one) => one.hash !== hash)
    .toReversed()
    .filter((one, index) => {
      bytes += Buffer.byteLength(JSON.stringify(one.template));
      return needed.has(one.hash) || (index < historyLimit && bytes <= maxBytes);
    });
  return [...former.toReversed(), current];
}
