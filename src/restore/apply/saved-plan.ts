// Keeps a plan for the member that takes over after the commit. It is in a Secret, because every viewer can read a
// BackupRestore.
import { gunzipSync, gzipSync } from 'node:zlib';
import { secrets } from '../../api/builtin.ts';
import type { BackupRestore } from '../../api/generated/backup-restore.ts';
import { systemNamespace } from '../../api/names.ts';
import type { ObjectName } from '../../api/resource.ts';
import { ignoreReasons } from '../../api/api-error.ts';
import { retryDuringElection } from '../../runtime/retry-during-election.ts';
import { read } from '../client.ts';
import type { RestorePlan } from '../plan/restore-plan.ts';
import type { RestoreJob } from '../restore-job.ts';

/** The size limit of a Secret. */
const maxPackedBytes = 1024 ** 2;

export function namePlanSecret({ metadata }: BackupRestore): Required<ObjectName> {
  return { namespace: systemNamespace, name: `restore-${metadata.uid ?? ''}-plan` };
}

export async function savePlan({ own, restore, created }: RestoreJob, plan: RestorePlan): Promise<void> {
  // No member takes over an import.
  if (created !== undefined) return;
  const {
    apiVersion,
    kind,
    metadata: { name, uid = '' },
  } = restore;
  const metadata = { ...namePlanSecret(restore), ownerReferences: [{ apiVersion, kind, name, uid }] };
  // An earlier attempt may have planned otherwise.
  if (restore.status?.attempts !== 1)
    await retryDuringElection(() => own.clusterApi.delete(secrets, metadata, {}, own.signal));
  const packed = gzipSync(JSON.stringify({ ...plan, first: [], images: [], last: [], drops: [] }));
  if (packed.length > maxPackedBytes) return;
  const secret = { apiVersion: 'v1', kind: 'Secret', metadata, data: { plan: packed.toString('base64') } };
  await retryDuringElection(() => own.clusterApi.create(secrets, secret, own.signal)).catch(
    ignoreReasons('AlreadyExists'),
  );
}

/** Returns undefined if the plan was too large, or a member of release 0.5.0 has committed it. */
export async function readSavedPlan({ own, restore }: RestoreJob): Promise<RestorePlan | undefined> {
  const { namespace, name } = namePlanSecret(restore);
  const packed = (await read({ ...own, namespace }, secrets, name))?.data?.['plan'];
  if (packed === undefined) return undefined;
  return JSON.parse(gunzipSync(Buffer.from(packed, 'base64')).toString()) as RestorePlan; // `savePlan` wrote it
}
