import { isApiError } from '../api/api-error.ts';
import type { Instance } from '../api/generated/instance.ts';
import { instances as resource, snapshots } from '../api/generated/resources.ts';
import { buildIdentityAnnotation } from '../api/identity.ts';
import { defaultNamespace } from '../api/names.ts';
import { isRenameSource } from '../api/placement/is-renamed-from.ts';
import { keyInNamespaceOf } from '../api/resource.ts';
import { findSource } from '../api/storage/snapshot-source.ts';
import { planRename, renameSnapshot } from '../reconcilers/instance/rename.ts';
import type { ClusterApi } from '../runtime/cluster-api.ts';
import { propagateRename } from '../workflows/propagate-rename.ts';
import { mergeKeys, ownKeys, relatedKeys } from '../runtime/key-stream.ts';
import { commitDraft } from './commit-draft.ts';
import type { Controller, ControllerTools } from './controller.ts';
import { createKeyedController } from './keyed-controller.ts';
import type { ClusterView } from './views/cluster-view.ts';

const recheckMs = 1_000;

/** Makes a rename's changes to the former instance, its snapshots and what refers to it. The member renames the disk. */
export function createRenameController(
  { informers: { instances } }: ClusterView,
  clusterApi: ClusterApi,
  tools: ControllerTools,
): Controller {
  const { events } = tools;
  async function advance(
    former: Instance,
    successor: Instance | undefined,
    signal: AbortSignal,
  ): Promise<void> {
    const step = planRename(former, successor);
    if (step === undefined) return;
    // A rejected write is recorded as an Event, because a user has to resolve it and will not read the leader's log.
    const reportRefusal = (error: unknown): never => {
      if (isApiError(error, 'AlreadyExists', 'Forbidden'))
        events.record(former, 'Warning', 'RenameBlocked', error.message);
      throw error;
    };
    if (step === 'finish' && successor !== undefined) {
      await finish({ clusterApi, events }, former, successor, signal).catch(reportRefusal);
      events.record(successor, 'Normal', 'Renamed', `has taken over the disk of ${former.metadata.name}`);
      return;
    }
    const renamedTo =
      step === 'promise' && successor !== undefined
        ? { name: successor.metadata.name, uid: successor.metadata.uid ?? '' }
        : undefined;
    const draft = { ...former, status: { ...former.status, renamedTo } };
    const change = { resource, stored: former, draft };
    await commitDraft(clusterApi, change, signal).catch(reportRefusal);
  }

  const keys = mergeKeys(
    ownKeys(instances, ({ after }) => (after?.spec.renamedFrom ?? after?.status?.renamedTo) !== undefined),
    relatedKeys(instances, ({ before }) =>
      before?.spec.renamedFrom === undefined ? [] : [keyInNamespaceOf(before, before.spec.renamedFrom)],
    ),
  );
  return createKeyedController(tools, {
    name: 'renames',
    workers: 1,
    keys,
    async handle(key, signal) {
      const stored = instances.get(key);
      if (stored === undefined) return undefined;
      const {
        spec: { renamedFrom },
        status: { renamedTo, imageDigest } = {},
      } = stored;
      if (renamedTo !== undefined)
        await advance(stored, instances.get(keyInNamespaceOf(stored, renamedTo.name)), signal);
      const former =
        renamedFrom === undefined || imageDigest !== undefined
          ? undefined
          : instances.get(keyInNamespaceOf(stored, renamedFrom));
      if (former === undefined || !isRenameSource(stored, former)) return undefined;
      if (former.status?.renamedTo === undefined) await advance(former, stored, signal);
      // Polled, because the instance with the former name has no reference to the new one that waits for it.
      return { recheckMs };
    },
  });
}

/** Completes a rename. The former instance is deleted last, so that a new leader can tell from it what is left to do. */
async function finish(
  { clusterApi, events }: Pick<ControllerTools, 'events'> & { readonly clusterApi: ClusterApi },
  { metadata }: Instance,
  { metadata: successor, status: { requestedBy } = {} }: Instance,
  signal: AbortSignal,
): Promise<void> {
  const { namespace = defaultNamespace, uid = '' } = metadata;
  const list = async (of: string) =>
    (await clusterApi.list(snapshots, { namespace, fieldSelector: `spec.of.name=${of}` }, signal)).items;
  const passed = await list(successor.name);
  const done = new Set(passed.map(({ spec }) => spec.renamedFrom?.uid));
  const used = new Set(passed.map((one) => one.metadata.name));
  for (const snapshot of await list(metadata.name)) {
    const renamed = findSource(snapshot)?.uid === uid ? renameSnapshot(snapshot, successor, used) : undefined;
    if (renamed === undefined || done.has(renamed.spec.renamedFrom?.uid)) continue;
    await clusterApi.create(snapshots, renamed, signal);
    used.add(renamed.metadata.name);
  }
  const annotations = buildIdentityAnnotation(successor.name, metadata);
  await clusterApi.mergePatch(
    resource,
    successor,
    { metadata: { uid: successor.uid, annotations } },
    {},
    signal,
  );
  // A reference that would close a cycle is refused. It keeps the former name, and must not block the rename.
  await propagateRename(
    clusterApi,
    { from: { kind: resource.kind, namespace, name: metadata.name }, to: successor.name },
    signal,
    {
      onRefused: (object, { message }) =>
        events.record(object, 'Warning', 'NotRenamed', `it still names ${metadata.name}: ${message}`),
    },
  );
  const tombstone = { cause: 'Renamed', successor: successor.name } as const;
  await clusterApi.delete(
    resource,
    { namespace, name: metadata.name },
    { uid, requestedBy, tombstone },
    signal,
  );
}
