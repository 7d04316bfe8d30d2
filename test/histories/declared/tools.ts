import { isDeepStrictEqual } from 'node:util';

import { gitRepositoryLabel } from '../../../src/api/cluster/git.ts';
import type { KubernetesObject } from '../../../src/api/meta.ts';
import { manifestAnnotation } from '../../../src/api/names.ts';
import { lastAppliedAnnotation } from '../../../src/api/declared/declaring-managers.ts';
import { asObject, isJsonObject, type JsonObject } from '../../../src/base/json-object.ts';
import { applyMergePatch } from '../../../src/base/merge-patch.ts';
import { gitFieldManager } from '../../../src/manifests/git/find-drift.ts';
import type { ClusterApi } from '../../../src/runtime/cluster-api.ts';
import { applyObject, type Manifest } from '../history/apply-object.ts';

export type Tool = keyof typeof tools;

interface Request extends Manifest {
  readonly live: KubernetesObject | undefined;
  readonly isDryRun: boolean;
}

type Send = (api: ClusterApi, request: Request, signal: AbortSignal) => Promise<KubernetesObject>;

/** The request with which each tool applies one object. That of `git` is sent only as a dry run, beside the real sync. */
export const tools = {
  'client-side': applyOnClient,
  git: applyAsGit,
  'server-side': (api, request, signal) => applyObject(api, request, signal, request.isDryRun),
} satisfies Record<string, Send>;

/** The marks of the sync are copied from the live object, because one names a file, which differs between the worlds. */
function applyAsGit(
  api: ClusterApi,
  { resource, object, live, isDryRun }: Request,
  signal: AbortSignal,
): Promise<KubernetesObject> {
  const source = live?.metadata.annotations?.[manifestAnnotation];
  const metadata = {
    labels: { [gitRepositoryLabel]: 'shop' },
    annotations: { [manifestAnnotation]: source?.startsWith('git:') ? source : 'git:default:shop/all.json' },
  };
  const sent = applyMergePatch(object, { metadata }) as KubernetesObject;
  return api.apply(resource, sent, { fieldManager: gitFieldManager, isForced: true, isDryRun }, signal);
}

/** Does what `kubectl apply` does. No manifest here has a list that a strategic merge patch would merge. */
function applyOnClient(
  api: ClusterApi,
  { resource, object, live, isDryRun }: Request,
  signal: AbortSignal,
): Promise<KubernetesObject> {
  const options = { fieldManager: 'kubectl-client-side-apply', isDryRun };
  const annotate = (annotations: object): KubernetesObject =>
    applyMergePatch(object, { metadata: { annotations } }) as KubernetesObject;
  const wanted = annotate({ [lastAppliedAnnotation]: `${JSON.stringify(annotate({}))}\n` });
  if (live === undefined) return api.create(resource, wanted, signal, options);
  const last: unknown = JSON.parse(live.metadata.annotations?.[lastAppliedAnnotation] ?? '{}');
  const patch = buildThreeWayPatch(asObject(last), asObject(wanted), asObject(live));
  return Object.keys(patch).length === 0
    ? Promise.resolve(live)
    : api.mergePatch(resource, object.metadata, patch, options, signal);
}

/** Removes what the manifest has dropped since the last apply, and sets what differs from the live object. */
function buildThreeWayPatch(last: JsonObject, wanted: JsonObject, live: JsonObject): JsonObject {
  const removed = Object.keys(last).flatMap((key) => (key in wanted ? [] : [[key, null] as const]));
  const changed = Object.entries(wanted).flatMap(([key, value]): (readonly [string, unknown])[] => {
    const now = live[key];
    if (!isJsonObject(value) || !isJsonObject(now))
      return isDeepStrictEqual(value, now) ? [] : [[key, value]];
    const below = buildThreeWayPatch(asObject(last[key]), value, now);
    return Object.keys(below).length === 0 ? [] : [[key, below]];
  });
  return Object.fromEntries([...removed, ...changed]);
}
