import type { Command } from 'commander';
import { namespaces } from '../../api/builtin.ts';
import {
  clusterGroups,
  clusterLinks,
  imageRemotes,
  images,
  instances,
  members,
  networks,
  profiles,
  storagePools,
  storageVolumes,
} from '../../api/generated/resources.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import type { Resource } from '../../api/resource.ts';
import { withCluster } from '../shared/cluster-connection.ts';
import { findCandidates } from './candidates.ts';
import type { GlobalFlags } from '../program/flags.ts';

// The timeout is short, because the shell waits for this command on every press of the tab key.
const timeoutMs = 2_000;

/** Prints one candidate per line, with a tab and its description. Prints no object names if the cluster is unreachable. */
export async function printCandidates(
  program: Command,
  words: readonly string[],
  flags: GlobalFlags,
): Promise<void> {
  const { words: known, argument } = findCandidates(program, words);
  for (const { word, help } of known) console.log(`${word}\t${help}`);
  const typed = words.at(-1) ?? '';
  const names = await findNames(argument, flags).catch(() => []);
  for (const name of names.filter((one) => one.startsWith(typed))) console.log(`${name}\t${argument ?? ''}`);
}

async function findNames(argument: string | undefined, flags: GlobalFlags): Promise<readonly string[]> {
  const resource = named.get(argument ?? '');
  if (resource === undefined) return [];
  return withCluster(
    flags.kubeconfig,
    async ({ clusterApi, namespace, signal }) => {
      const scope = resource.namespaced ? { namespace } : {};
      const { items } = await clusterApi.list(resource, { resourceVersion: '0', ...scope }, signal);
      return items.map(({ metadata }) => metadata.name);
    },
    timeoutMs,
  );
}

/** The names of arguments and flag values that refer to an object, and their kinds. */
const named: ReadonlyMap<string, Resource<KubernetesObject>> = new Map<string, Resource<KubernetesObject>>([
  ['group', clusterGroups],
  ['image', images],
  ['images', images],
  ['instance', instances],
  ['instances', instances],
  ['link', clusterLinks],
  ['member', members],
  ['namespace', namespaces],
  ['network', networks],
  ['pool', storagePools],
  ['profile', profiles],
  ['remote', imageRemotes],
  ['volume', storageVolumes],
]);
