import {
  admissionPolicies,
  admissionPolicyBindings,
  policyViolations,
  type PolicyViolation,
} from '../api/access/admission-policy.ts';
import { namespaces } from '../api/builtin.ts';
import { resourcePath } from '../api/resource.ts';
import { formatTable } from '../base/format-table.ts';
import { UsageError } from '../base/usage-error.ts';
import { requestOnce } from '../runtime/request.ts';
import type { ClusterConnection } from './shared/cluster-connection.ts';

interface ViolationFlags {
  readonly allNamespaces?: boolean;
  readonly output: 'json' | 'table';
}

const answerMs = 60_000;

export async function printPolicyViolations(
  connection: ClusterConnection,
  policy: string | undefined,
  { allNamespaces = false, output }: ViolationFlags,
): Promise<void> {
  const { endpoint, namespace, signal } = connection;
  if (policy !== undefined) await requireBound(connection, policy);
  if (
    !allNamespaces &&
    (await connection.clusterApi.get(namespaces, { name: namespace }, signal)) === undefined
  )
    throw new UsageError(`there is no namespace "${namespace}"`);
  const query = policy === undefined ? '' : `?${new URLSearchParams({ policy }).toString()}`;
  const path = resourcePath(policyViolations, allNamespaces ? {} : { namespace }) + query;
  const { items, isTruncated } = await requestOnce<{ items: readonly PolicyViolation[]; isTruncated?: true }>(
    endpoint,
    { method: 'GET', path },
    answerMs,
    signal,
  );
  if (isTruncated) console.error(`Only the first ${items.length} violations are listed.`);
  const rows = items.map((one) => [
    one.namespace ?? '',
    one.kind,
    one.name,
    one.policy,
    one.actions.join(),
    one.message,
  ]);
  if (output === 'json') console.log(JSON.stringify(items, undefined, 2));
  else if (rows.length === 0)
    console.error(
      `No object ${allNamespaces ? '' : `in namespace ${namespace} `}that you may list violates a bound policy.`,
    );
  else console.log(formatTable(['NAMESPACE', 'KIND', 'NAME', 'POLICY', 'ACTIONS', 'MESSAGE'], rows));
}

/** An empty list would look like compliance. */
async function requireBound({ clusterApi, signal }: ClusterConnection, name: string): Promise<void> {
  if ((await clusterApi.get(admissionPolicies, { name }, signal)) === undefined)
    throw new UsageError(`there is no ${admissionPolicies.kind} "${name}"`);
  const { items } = await clusterApi.list(admissionPolicyBindings, {}, signal);
  if (!items.some(({ spec }) => spec.policyName === name))
    throw new UsageError(`policy "${name}" has no binding; bind it with the action Audit first`);
}
