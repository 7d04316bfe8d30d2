import { isApiError } from '../../api/api-error.ts';
import { findCondition, isTrue } from '../../api/conditions.ts';
import type { Member } from '../../api/generated/member.ts';
import { members } from '../../api/generated/resources.ts';
import { renameAnnotation } from '../../api/names.ts';
import { findNameProblem } from '../../api/cluster/member-name.ts';
import { pollUntil } from '../../runtime/watch-until.ts';
import { withCluster, type ClusterConnection } from '../shared/cluster-connection.ts';
import { getMember } from './shared/member-access.ts';
import type { GlobalFlags } from '../program/flags.ts';
import { UsageError } from '../../base/usage-error.ts';

const renamedMs = 60_000;
const lookEveryMs = 200;

/** Waits until the member is back under its new name. Its instances keep running. */
export async function renameMember(from: string, to: string, flags: GlobalFlags): Promise<void> {
  const problem = findNameProblem(to);
  if (problem !== undefined) throw new UsageError(problem);
  await withCluster(
    flags.kubeconfig,
    async (connection) => {
      const { clusterApi, signal } = connection;
      const member = await getMember(clusterApi, from, signal);
      if ((await clusterApi.get(members, { name: to }, signal)) !== undefined) {
        throw new UsageError(`a member named "${to}" already exists`);
      }
      if (!isTrue(member.status, 'Online')) {
        throw new UsageError(`member ${from} is offline: it must be running to be renamed`);
      }
      // The precondition is the uid, not the resourceVersion, because the status may be written at any moment.
      const metadata = { uid: member.metadata.uid, annotations: { [renameAnnotation]: to } };
      await clusterApi.mergePatch(members, { name: from }, { metadata }, {}, signal);
      await waitUntilRenamed(connection, { from, to });
      console.error(`Member ${from} renamed to ${to}`);
    },
    renamedMs + lookEveryMs,
  );
}

async function waitUntilRenamed(
  connection: ClusterConnection,
  { from, to }: { readonly from: string; readonly to: string },
): Promise<void> {
  const endMs = performance.now() + renamedMs;
  let seen = 'it has not reported';
  await pollUntil({}, lookEveryMs, async () => {
    try {
      const { before, after } = await look(connection, { from, to });
      if (isBack(after)) return true;
      seen = after === undefined ? 'it has not applied the name yet' : 'it has not restarted yet';
      const refusal = findRefusal(before);
      if (refusal !== undefined) throw new Error(refusal);
    } catch (error) {
      // The contacted member may be the one that is restarting.
      if (!isApiError(error)) throw error;
      seen = error.message;
    }
    if (performance.now() > endMs) {
      throw new Error(`member ${from} was not seen as ${to} within ${renamedMs / 1_000} s: ${seen}`);
    }
    return undefined;
  });
}

async function look(
  { clusterApi, signal }: ClusterConnection,
  { from, to }: { readonly from: string; readonly to: string },
): Promise<{ readonly before: Member | undefined; readonly after: Member | undefined }> {
  const after = await clusterApi.get(members, { name: to }, signal);
  const before = after === undefined ? await clusterApi.get(members, { name: from }, signal) : undefined;
  return { before, after };
}

function isBack(member: Member | undefined): boolean {
  return isTrue(member?.status, 'Renamed') && isTrue(member?.status, 'Online');
}

/** Returns the reason if the rename was refused. The cluster removes the annotation of a refused request. */
function findRefusal(member: Member | undefined): string | undefined {
  if (member?.metadata.annotations?.[renameAnnotation] !== undefined) return undefined;
  const { status, message } = findCondition(member?.status, 'Renamed') ?? {};
  return status === 'False' ? message : undefined;
}
