import { text as readAll } from 'node:stream/consumers';
import type { Cluster } from '../../api/generated/cluster.ts';
import {
  clusterLinks,
  clusters,
  instances,
  members,
  profiles,
  replicators,
} from '../../api/generated/resources.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import { clusterName } from '../../api/names.ts';
import { keyOf, parseKey, type Resource } from '../../api/resource.ts';
import { describeError } from '../../base/describe-error.ts';
import { getProfile } from '../instances/configured.ts';
import { getInstance } from '../instances/instance-access.ts';
import { formatYaml, parseYaml } from '../yaml.ts';
import type { ClusterConnection } from '../cluster-connection.ts';
import { getLink } from '../links/link-access.ts';
import { getMember } from '../members/member-access.ts';
import { openEditor } from '../../base/open-editor.ts';
import { getReplicator } from '../replication/replicators.ts';
import { UsageError } from '../usage-error.ts';

type Editable = KubernetesObject & { readonly spec?: object | undefined };

/** Edits a member's spec, or without a name the cluster's. Takes YAML from standard input when that is no terminal. */
export async function editSettings(connection: ClusterConnection, member: string | undefined): Promise<void> {
  if (member === undefined) await edit(connection, clusters, await getCluster(connection));
  else await edit(connection, members, await getMember(connection.clusterApi, member, connection.signal));
}

export async function editInstance(connection: ClusterConnection, name: string): Promise<void> {
  await edit(connection, instances, await getInstance(connection, name));
}

export async function editProfile(connection: ClusterConnection, name: string): Promise<void> {
  await edit(connection, profiles, await getProfile(connection, name));
}

export async function editLink(connection: ClusterConnection, name: string): Promise<void> {
  await edit(connection, clusterLinks, await getLink(connection, name));
}

export async function editReplicator(connection: ClusterConnection, name: string): Promise<void> {
  await edit(connection, replicators, await getReplicator(connection, name));
}

async function edit<T extends Editable>(
  { clusterApi, signal }: ClusterConnection,
  resource: Resource<T>,
  stored: T,
): Promise<void> {
  const title = `${resource.kind} ${stored.metadata.name}`;
  const before = formatYaml(stored.spec ?? {});
  const save = async (spec: object): Promise<void> => {
    // The status changes while a person types. Only somebody else's change of the spec is a conflict.
    const latest = await clusterApi.get(resource, parseKey(keyOf(stored)), signal);
    const { uid, generation } = stored.metadata;
    const isSame =
      latest !== undefined && latest.metadata.uid === uid && latest.metadata.generation === generation;
    await clusterApi.update(resource, { ...(isSame ? latest : stored), spec }, signal);
  };
  if (!process.stdin.isTTY) {
    await save(parseSpec(await readAll(process.stdin)));
    console.error(`${title} changed.`);
    return;
  }
  const header = `# Desired state of ${title}. Lines that begin with "#" are ignored.\n`;
  const state = { text: header + before };
  for (;;) {
    const saved = await openEditor(state.text, process.env);
    const spec = withoutComments(saved);
    if (spec === before || spec.trim() === '') {
      console.error('Nothing changed.');
      return;
    }
    try {
      await save(parseSpec(spec));
      console.error(`${title} changed.`);
      return;
    } catch (error) {
      const problem = describeError(error).replaceAll('\n', '\n# ');
      const next = `${header}# Refused: ${problem}\n# Save without changes to cancel.\n${spec}`;
      if (next === saved) throw error;
      state.text = next;
    }
  }
}

function parseSpec(text: string): object {
  try {
    const spec = parseYaml(text);
    if (typeof spec === 'object' && spec !== null && !Array.isArray(spec)) return spec;
  } catch (error) {
    throw new UsageError('invalid YAML', { cause: error });
  }
  throw new UsageError('expected a map of settings: write one "name: value" per line');
}

function withoutComments(text: string): string {
  return text
    .split('\n')
    .filter((line) => !line.startsWith('#'))
    .join('\n');
}

async function getCluster({ clusterApi, signal }: ClusterConnection): Promise<Cluster> {
  const cluster = await clusterApi.get(clusters, { name: clusterName }, signal);
  if (cluster !== undefined) return cluster;
  throw new UsageError(`the object Cluster ${clusterName} does not exist`);
}
