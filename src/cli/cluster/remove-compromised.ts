import type { PublicRotationState } from '../../api/cluster/authority.ts';
import { isApiError } from '../../api/api-error.ts';
import { findCondition } from '../../api/conditions.ts';
import { members } from '../../api/generated/resources.ts';
import { compromisedAnnotation } from '../../api/names.ts';
import { pollUntil } from '../../runtime/watch-until.ts';
import { withCluster, type ClusterConnection } from '../shared/cluster-connection.ts';
import type { GlobalFlags } from '../program/flags.ts';
import {
  requestRotation,
  outdatedKubeconfigError,
  isUntrustedCertificateError,
  waitUntilSettled,
} from './rotate-authority.ts';
import { suggestCommand } from '../shared/suggest-command.ts';

const timeoutMs = 60_000;
// A member renews the kubeconfig on its own host, and may lag briefly behind the contacted member.
const untrustedMs = 10_000;
const lookEveryMs = 300;

export const compromisedConsequence =
  'The cluster\'s keys are also rotated, which invalidates logins from "muster auth add", copies of ' +
  'admin.kubeconfig, ServiceAccount tokens, join tokens and the trust password.';

const afterwards = [
  'Remaining manual steps:',
  '  logins:        "muster auth add NAME --renew" for each; admin.kubeconfig on the members is already renewed',
  '  tokens:        reissue ServiceAccount tokens and join tokens, and set the trust password again',
  '  Secrets:       all are readable from the disk: rotate their contents, and the key of a custom certificate',
  '  links:         their keys are on the disk: delete each link in the other cluster, and recreate it',
  '  ACME:          revoke the certificate, and delete the Secrets acme-account and acme-certificate',
  '  backups:       take a new one; older ones would restore the old keys',
  '  review:        "muster cluster list", "muster auth list", and the bindings to cluster-admin',
].join('\n');

/** Removes the member, and waits until all keys that were on its disk are revoked. */
export async function removeCompromised(
  connection: ClusterConnection,
  name: string,
  flags: GlobalFlags,
): Promise<void> {
  const { clusterApi, signal } = connection;
  const before = await requestRotation(connection);
  const patch = { metadata: { annotations: { [compromisedAnnotation]: 'true' } } };
  await clusterApi.mergePatch(members, { name }, patch, {}, signal);
  await clusterApi.delete(members, { name }, {}, signal);
  const view = await waitForRotation(name, before?.id, flags);
  console.error(`Member ${name} removed; rotating the cluster's keys`);
  const endMs = performance.now() + untrustedMs;
  // The kubeconfig's login may lag briefly behind the contacted member, so only a persistent refusal counts.
  await pollUntil({}, lookEveryMs, async () => (await isSettled(view, flags, endMs)) || undefined);
  console.error(afterwards);
}

async function isSettled(view: PublicRotationState, flags: GlobalFlags, endMs: number): Promise<boolean> {
  try {
    await waitUntilSettled(view, flags, true);
    return true;
  } catch (error) {
    if (performance.now() > endMs) throw error;
    return false;
  }
}

/** Rereads the kubeconfig for each poll, because the rotation revokes its current login too. */
function waitForRotation(
  name: string,
  formerId: string | undefined,
  flags: GlobalFlags,
): Promise<PublicRotationState> {
  const endMs = performance.now() + timeoutMs;
  const told = new Set<string>();
  let strangeSinceMs: number | undefined;
  return pollUntil({}, lookEveryMs, async () => {
    try {
      const { view, message } = await withCluster(flags.kubeconfig, (connection) => look(connection, name));
      if (view !== undefined && view.id !== formerId) return view;
      if (message !== undefined && !told.has(message)) console.error(`Waiting: ${message}`);
      told.add(message ?? '');
      strangeSinceMs = undefined;
    } catch (error) {
      if (!isApiError(error)) throw error;
      if (isUntrustedCertificateError(error.message) || isApiError(error, 'Unauthorized')) {
        strangeSinceMs ??= performance.now();
        if (performance.now() - strangeSinceMs > untrustedMs) throw outdatedKubeconfigError(error);
      }
    }
    if (performance.now() > endMs) {
      throw new Error(
        `member ${name} was not removed after ${timeoutMs / 1_000} s; "${suggestCommand(flags, `kubectl describe member ${name}`)}" shows why`,
      );
    }
    return undefined;
  });
}

async function look(
  connection: ClusterConnection,
  name: string,
): Promise<{ readonly view: PublicRotationState | undefined; readonly message: string | undefined }> {
  const view = await requestRotation(connection);
  const member = await connection.clusterApi.get(members, { name }, connection.signal);
  return { view, message: findCondition(member?.status, 'Removed')?.message };
}
