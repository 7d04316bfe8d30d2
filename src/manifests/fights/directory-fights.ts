import type { KubernetesObject } from '../../api/meta.ts';
import { manifestAnnotation } from '../../api/names.ts';
import type { Diagnostic } from '../../documents/document-error.ts';
import type { ClusterApi } from '../../runtime/cluster-api.ts';
import { buildDesiredObject, manifestFieldManager, type ApplyTarget } from '../apply-manifest.ts';
import type { Drift } from '../git/find-drift.ts';
import { formatRef, refOf } from '../object-ref.ts';
import type { DesiredObject } from '../plan-directory.ts';
import { describeFight } from './describe-fight.ts';
import type { FightLedger } from './fight-ledger.ts';
import { spareContestedFields } from './spare-contested-fields.ts';

/** `spareContestedFields` for an object of `musterd run --manifests`. */
export function spareContestedManifest(
  {
    clusterApi,
    fights,
    key,
  }: { readonly clusterApi: ClusterApi; readonly fights: FightLedger; readonly key: string },
  target: ApplyTarget,
  signal: AbortSignal,
): Promise<KubernetesObject | undefined> {
  const options = { fieldManager: manifestFieldManager, isForced: true, isDryRun: true };
  const dryRun = async (object: KubernetesObject) => ({
    live: await clusterApi.get(target.resource, object.metadata, signal),
    result: await clusterApi.apply(
      target.resource,
      buildDesiredObject({ ...target, object }),
      options,
      signal,
    ),
  });
  return spareContestedFields({ fights, key, fieldManager: manifestFieldManager, dryRun }, target.object);
}

/** Ignores the annotation that names the source, because members that apply equal directories take turns writing it. */
export function noteRevert(
  fights: FightLedger,
  key: string,
  drift: Drift | undefined,
  object: KubernetesObject,
): void {
  const fields = drift?.fields?.filter((field) => field !== `.metadata.annotations.${manifestAnnotation}`);
  if (drift !== undefined) fights.noteWrite(key, { ...drift, ...(fields && { fields }) }, object);
}

export function describeDirectoryFights(
  fights: FightLedger,
  objects: readonly DesiredObject[],
  directory: string,
): readonly Diagnostic[] {
  const byKey = Map.groupBy(fights.list(), ([key]) => key);
  if (byKey.size === 0) return [];
  return objects.flatMap(({ object, file, line }) =>
    (byKey.get(formatRef(refOf(object))) ?? []).map(([, fight]) => ({
      file,
      line,
      problem: describeFight(fight, `--manifests ${directory}`),
    })),
  );
}
