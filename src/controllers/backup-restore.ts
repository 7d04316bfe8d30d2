import { isApiError } from '../api/api-error.ts';
import { backupLabel, isItemFinished } from '../api/cluster/backup.ts';
import type { BackupRestore, BackupRestoreItem } from '../api/generated/backup-restore.ts';
import { backupRestores, images, instances, members, storageVolumes } from '../api/generated/resources.ts';
import { controllerComponent, systemNamespace } from '../api/names.ts';
import { keyOf, type Resource } from '../api/resource.ts';
import {
  hasExpired,
  phases,
  restoreFinalizerStep,
  summarizeRestore,
  type RestoreDeps,
} from '../reconcilers/backuprestore/phases.ts';
import { failed, planItem, type ItemPlan, type Subject } from '../reconcilers/backuprestore/plan-item.ts';
import { recordItem } from '../reconcilers/backuprestore/record-item.ts';
import { isOnline } from '../reconcilers/member/availability.ts';
import { settled, type Step } from '../reconcilers/step.ts';
import type { ClusterApi } from '../runtime/cluster-api.ts';
import { periodicKeys } from '../runtime/key-stream.ts';
import { createController, type Controller, type ControllerTools } from './controller.ts';
import type { ControllerInformers } from './informers.ts';
import { resetPool } from './storage-pool.ts';

const subjects: Readonly<Record<BackupRestoreItem['kind'], Resource<Subject>>> = {
  Image: images,
  Instance: instances,
  StorageVolume: storageVolumes,
};
const expiryLookEveryMs = 10_000;

export function createBackupRestoreController(
  informers: ControllerInformers,
  clusterApi: ClusterApi,
  tools: ControllerTools,
): Controller {
  const { backupRestores: informer } = informers;
  const { clock } = tools;
  const isExpired = (restore: BackupRestore): boolean => hasExpired(restore, clock.now());
  const expiry: Step<BackupRestore, unknown> = {
    async run(draft, _deps, signal) {
      const { name, uid = '' } = draft.metadata;
      if (isExpired(draft)) await clusterApi.delete(backupRestores, { name }, { uid }, signal);
      return settled;
    },
  };
  const deps: RestoreDeps = {
    nowMs: () => clock.now(),
    listRestores: () => informer.list(),
    getMember: (name) => informers.members.get(name),
    isOnline(name) {
      const member = informers.members.get(name);
      return member?.status?.id !== undefined && isOnline(member);
    },
    hasDisks: (name) =>
      [...informers.instances.list(), ...informers.storageVolumes.list()].some(
        ({ status }) => status?.member === name,
      ),
    getPool: (name) => informers.storagePools.get(name),
    resetPool: (pool, signal) => resetPool(clusterApi, pool, signal),
    advanceItem: (...given) => advanceItem({ ...deps, clusterApi }, ...given),
    async withdrawOffer({ spec }, index, signal) {
      const item = spec.items?.[index];
      const subject = item && (await clusterApi.get(subjects[item.kind], item, signal));
      if (item === undefined || subject?.status === undefined || !('recovery' in subject.status)) return;
      if (subject.status.recovery?.digest === item.digest)
        await patchSubject(clusterApi, item, subject, { status: { recovery: null } }, signal);
    },
  };
  return createController<BackupRestore, RestoreDeps>(
    {
      resource: backupRestores,
      informer,
      metadataSteps: [restoreFinalizerStep],
      statusSteps: [expiry, phases],
      deletionSteps: [phases],
      depsFor: () => deps,
      summarize: summarizeRestore,
      alsoOn: [periodicKeys(() => informer.list().filter(isExpired).map(keyOf), expiryLookEveryMs, clock)],
    },
    tools,
  );
}

/**
 * Reads from the API instead of the caches: a cached object from before `status.recovery` was set would seem to have its disk.
 */
async function advanceItem(
  { clusterApi, isOnline, nowMs }: RestoreDeps & { readonly clusterApi: ClusterApi },
  ...[restore, index, signal, imposed]: Parameters<RestoreDeps['advanceItem']>
): Promise<void> {
  const entries = (restore.status.items ??= []);
  const [item, before] = [restore.spec.items?.[index], entries[index]];
  if (item === undefined) return;
  const name = { namespace: systemNamespace, name: `restore-${restore.metadata.uid ?? ''}-${index}` };
  const subject = await clusterApi.get(
    subjects[item.kind],
    { namespace: item.namespace, name: item.name },
    signal,
  );
  const assigned = subject?.status && 'member' in subject.status ? subject.status.member : undefined;
  const member =
    assigned === undefined ? undefined : await clusterApi.get(members, { name: assigned }, signal);
  const upload = await clusterApi.get(images, name, signal);
  let plan = imposed ?? planItem({ restore: restore.spec, item, before, subject, member, upload, isOnline });
  try {
    if (subject && plan.subjectPatch)
      await patchSubject(clusterApi, item, subject, plan.subjectPatch, signal);
    if (plan.uploadTo !== undefined && upload === undefined)
      await clusterApi.create(images, buildUpload(restore, item, name.name, plan.uploadTo), signal);
  } catch (error) {
    if (!isApiError(error, 'Forbidden', 'Invalid')) throw error;
    plan = failed(error.message);
  }
  const image = plan.uploadTo === undefined ? before?.image : name.name;
  const entry = recordItem(before, { state: plan.state, message: plan.message, image }, nowMs());
  if (upload !== undefined && isItemFinished(entry)) await clusterApi.delete(images, name, {}, signal);
  entries[index] = entry;
}

/**
 * Each write is conditional: if healing has reassigned the object meanwhile, two members would otherwise hold the same epoch.
 * The spec goes first: after an interruption, the status still names the lost member, so the next pass continues.
 */
async function patchSubject(
  clusterApi: ClusterApi,
  item: BackupRestoreItem,
  { metadata }: Subject,
  { spec, status }: NonNullable<ItemPlan['subjectPatch']>,
  signal: AbortSignal,
): Promise<void> {
  const write = (resourceVersion: string | undefined, patch: object, options: object) => {
    const all = { ...options, fieldManager: controllerComponent };
    return clusterApi.mergePatch(
      subjects[item.kind],
      item,
      { ...patch, metadata: { resourceVersion } },
      all,
      signal,
    );
  };
  const current =
    spec === undefined ? metadata : (await write(metadata.resourceVersion, { spec }, {})).metadata;
  await write(current.resourceVersion, { status }, { subresource: 'status' });
}

/** The Image is in the cluster's own namespace, where no tenant's quota counts it. Its label keeps it out of backups. */
function buildUpload(
  { apiVersion, kind, metadata }: BackupRestore,
  { digest, type, uid }: BackupRestoreItem,
  name: string,
  member: string,
) {
  const ownerReferences = [{ apiVersion, kind, name: metadata.name, uid: metadata.uid ?? '' }];
  return {
    apiVersion,
    kind: images.kind,
    spec: { source: { file: name, member }, digest, type },
    metadata: { namespace: systemNamespace, name, labels: { [backupLabel]: uid }, ownerReferences },
  };
}
