import type { UsageSample } from '../../api/cluster/usage-sample.ts';
import { formatTimestamp } from '../../api/formats/timestamp.ts';
import { instances } from '../../api/generated/resources.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import type { Resource } from '../../api/resource.ts';
import { formatTable } from '../../base/format-table.ts';
import { requestOnce } from '../../runtime/request.ts';
import type { ClusterConnection } from '../shared/cluster-connection.ts';
import { getInstance } from './shared/instance-access.ts';
import { type Column, formatObjects, formatJsonOrYaml, type OutputForm } from '../shared/output.ts';
import type { OutputFlags } from '../program/flags.ts';

interface Usage extends KubernetesObject {
  readonly containers: readonly { readonly usage: { readonly cpu: string; readonly memory: string } }[];
}

const usages: Resource<Usage> = {
  apiVersion: 'metrics.k8s.io/v1beta1',
  kind: 'PodMetrics',
  plural: 'pods',
  namespaced: true,
};

/** Prints the current resource usage of running instances, busiest first. */
export async function printUsage(
  connection: ClusterConnection,
  name: string | undefined,
  { output, allNamespaces: isEverywhere = false }: OutputFlags & { readonly allNamespaces?: boolean },
): Promise<void> {
  if (name !== undefined) return printHistory(connection, name, output);
  const { clusterApi, namespace, signal } = connection;
  const { items } = await clusterApi.list(usages, isEverywhere ? {} : { namespace }, signal);
  if (items.length === 0 && (output === 'table' || output === 'wide')) {
    console.error(`No instance is running${isEverywhere ? '' : ` in namespace ${namespace}`}.`);
    return;
  }
  const busiest = items.toSorted((one, other) => readCpus(other) - readCpus(one));
  const where: Column<Usage> = { title: 'NAMESPACE', cell: ({ metadata }) => metadata.namespace };
  process.stdout.write(formatObjects(busiest, isEverywhere ? [where, ...columns] : columns, output));
}

const historyMs = 20_000;

async function printHistory(connection: ClusterConnection, name: string, output: OutputForm): Promise<void> {
  const { endpoint, namespace, signal } = connection;
  await getInstance(connection, name);
  const path = `/apis/${instances.apiVersion}/namespaces/${namespace}/${instances.plural}/${name}/state`;
  const request = { method: 'GET', path, query: { history: 'true' } } as const;
  const { history } = await requestOnce<{ history: readonly UsageSample[] }>(
    endpoint,
    request,
    historyMs,
    signal,
  );
  if (output === 'json' || output === 'yaml') process.stdout.write(formatJsonOrYaml(history, output));
  else if (history.length === 0)
    console.error(`No sample of ${name} yet: one is taken every minute while it runs.`);
  else console.log(formatTable(historyTitles, history.map(describeSample)));
}

const historyTitles = ['TIME', 'CPUS', 'MEMORY', 'PROCESSES', 'READ', 'WRITTEN', 'RECEIVED', 'SENT'];

function describeSample({
  atMs,
  cpuCount,
  memoryBytes,
  processCount,
  bytesPerSecond,
}: UsageSample): string[] {
  const { read, written, received, sent } = bytesPerSecond;
  return [
    formatTimestamp(atMs),
    cpuCount.toFixed(2),
    `${Math.round(memoryBytes / 2 ** 20)}MiB`,
    `${processCount}`,
    ...[read, written, received, sent].map((bytes) => `${Math.round(bytes / 1_024)}KiB/s`),
  ];
}

const columns: readonly Column<Usage>[] = [
  { title: 'NAME', cell: ({ metadata }) => metadata.name },
  { title: 'CPUS', cell: (usage) => readCpus(usage).toFixed(2) },
  { title: 'MEMORY', cell: (usage) => `${Math.round(readKibibytes(usage) / 1_024)}MiB` },
];

/** The API reports nanocores and kibibytes. */
function readCpus({ containers: [instance] }: Usage): number {
  return Number.parseInt(instance?.usage.cpu ?? '0', 10) / 1e9;
}

function readKibibytes({ containers: [instance] }: Usage): number {
  return Number.parseInt(instance?.usage.memory ?? '0', 10);
}
