import type { Instance } from '../../api/generated/instance.ts';
import { instances, profiles } from '../../api/generated/resources.ts';
import { systemClock, type Clock } from '../../base/clock.ts';
import { createDeadline } from '../../base/deadline.ts';
import type { ClusterApi } from '../../runtime/cluster-api.ts';
import type { ClusterConnection } from '../shared/cluster-connection.ts';
import { expandSpec } from '../../api/instance/expand-spec.ts';
import { instanceColumns } from './shared/instance-columns.ts';
import { parseFilter, parseNameFilter } from './shared/parse-filter.ts';
import { formatObjects } from '../shared/output.ts';
import type { OutputFlags } from '../program/flags.ts';
import { UsageError } from '../../base/usage-error.ts';
import { requireExisting } from './shared/require-existing.ts';
import { namespaces } from '../../api/builtin.ts';
import { confineError } from '../../base/confine-error.ts';

interface ListFlags extends OutputFlags {
  readonly allNamespaces?: boolean;
  readonly columns?: string;
  readonly selector?: string;
}

interface Listing {
  readonly clusterApi: Pick<ClusterApi, 'list'>;
  readonly namespace: string;
  readonly signal: AbortSignal;
}

const timeoutMs = 2_000;

/** As in `lxc list`, each word is a filter or a name prefix. */
export async function listInstances(
  connection: ClusterConnection,
  words: readonly string[],
  flags: ListFlags,
): Promise<void> {
  await printInstances(connection, words, flags);
  // The note about other namespaces is shown only at a terminal, so that scripts get neither it nor a second request.
  if (flags.allNamespaces === true || !process.stdout.isTTY || !process.stderr.isTTY) return;
  const note = await describeOtherNamespaces(connection);
  if (note !== undefined) console.error(note);
}

async function printInstances(
  { clusterApi, namespace, signal }: ClusterConnection,
  words: readonly string[],
  { output, selector, columns: letters, allNamespaces: isEverywhere = false }: ListFlags,
): Promise<void> {
  const filters = words.filter((word) => word.includes('=')).map(parseFilter);
  const names = words.filter((word) => !word.includes('='));
  const link = names.find((name) => name.includes(':'))?.split(':')[0];
  if (link !== undefined)
    throw new UsageError(`to list the instances of a linked cluster, use "muster --cluster ${link} list"`);
  const columns = instanceColumns(letters, isEverywhere);
  const scope = isEverywhere ? {} : { namespace };
  const { items } = await clusterApi.list(
    instances,
    selector === undefined ? scope : { ...scope, labelSelector: selector },
    signal,
  );
  const shared = filters.length === 0 ? [] : (await clusterApi.list(profiles, scope, signal)).items;
  const chosen = choose(items, names).filter(
    (one) =>
      // Scripts delete what a filter selects, so an instance that cannot be read does not match.
      confineError(one, () =>
        filters.every((holds) => holds({ ...one, spec: expandSpec(one, shared) ?? one.spec })),
      ) === true,
  );
  if (items.length === 0 && !isEverywhere)
    await requireExisting({ clusterApi, signal }, '', [['namespace', namespaces, [namespace]]]);
  if (chosen.length === 0 && (output === 'table' || output === 'wide')) {
    const named = names.length === 0 ? 'instance' : `instance whose name begins with ${names.join(' or ')}`;
    const what = filters.length === 0 && selector === undefined ? named : 'such instance';
    console.error(`Found no ${what}${isEverywhere ? '' : ` in namespace ${namespace}`}.`);
    return;
  }
  process.stdout.write(formatObjects(chosen, columns, output));
}

function choose(items: readonly Instance[], words: readonly string[]): readonly Instance[] {
  if (words.length === 0) return items;
  const tests = words.map(parseNameFilter);
  return items.filter((instance) => tests.some((holds) => holds(instance)));
}

/** Returns a note if other namespaces have instances. Never fails: most tenants may not list them. */
export async function describeOtherNamespaces(
  { clusterApi, namespace, signal }: Listing,
  clock: Clock = systemClock,
): Promise<string | undefined> {
  using deadline = createDeadline(clock, timeoutMs, 'listing other namespaces', signal);
  const others = { fieldSelector: `metadata.namespace!=${namespace}`, resourceVersion: '0' };
  const list = await clusterApi.list(instances, others, deadline.signal).catch(() => undefined);
  const count = list?.items.length ?? 0;
  if (count === 0) return undefined;
  return `Other namespaces have ${count} ${count === 1 ? 'instance' : 'instances'}; "muster list -A" lists all namespaces.`;
}
