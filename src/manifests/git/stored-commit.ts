import { promisify } from 'node:util';
import { gunzip, gzip } from 'node:zlib';
import { configMaps, secrets } from '../../api/builtin.ts';
import type { GitContent } from '../../api/cluster/git.ts';
import { inventoryName, inventoryIdOf } from '../../api/declared/inventory.ts';
import type { GitRepository } from '../../api/generated/git-repository.ts';
import { gitRepositories } from '../../api/generated/resources.ts';
import { managedByLabel, managedByMuster, systemNamespace } from '../../api/names.ts';
import type { ClusterApi } from '../../runtime/cluster-api.ts';
import { gitFieldManager } from './find-drift.ts';

/** The last commit that passed its dry run. Stored beside the inventory, where tenants cannot replace it. */
export interface StoredCommit {
  /** The spec fields that the commit was fetched for. */
  readonly asked: string;
  readonly path: string | undefined;
  readonly content: GitContent;
}

const commitKey = 'commit.json.gz';
const namePrefix = inventoryName('git-').name;

export async function readStoredCommit(
  clusterApi: Pick<ClusterApi, 'get'>,
  repository: GitRepository,
  signal: AbortSignal,
): Promise<StoredCommit | undefined> {
  const secret = await clusterApi.get(secrets, inventoryName(inventoryIdOf(repository)), signal);
  try {
    const text = await promisify(gunzip)(Buffer.from(secret?.data?.[commitKey] ?? '', 'base64'));
    return JSON.parse(text.toString()) as StoredCommit; // written by storeCommit
  } catch {
    return undefined; // It is missing or was edited, so it is fetched again.
  }
}

export async function storeCommit(
  clusterApi: Pick<ClusterApi, 'apply'>,
  repository: GitRepository,
  stored: StoredCommit,
  signal: AbortSignal,
): Promise<void> {
  const metadata = {
    ...inventoryName(inventoryIdOf(repository)),
    labels: { [managedByLabel]: managedByMuster },
  };
  const data = { [commitKey]: (await promisify(gzip)(JSON.stringify(stored))).toString('base64') };
  const secret = { apiVersion: 'v1', kind: 'Secret', metadata, data };
  await clusterApi.apply(secrets, secret, { fieldManager: gitFieldManager, isForced: true }, signal);
}

/** Deletes the commits and inventories of repositories that are gone. */
export async function deleteOrphanedRepoRecords(
  clusterApi: Pick<ClusterApi, 'delete' | 'list'>,
  signal: AbortSignal,
): Promise<void> {
  // Inventories are listed first, so that a repository that is created in between is not taken for an orphan.
  const ours = { namespace: systemNamespace, labelSelector: `${managedByLabel}=${managedByMuster}` };
  const inventories = await clusterApi.list(configMaps, ours, signal);
  const { items } = await clusterApi.list(gitRepositories, {}, signal);
  const wanted = new Set(items.map((repository) => inventoryName(inventoryIdOf(repository)).name));
  for (const { metadata } of inventories.items) {
    const { name } = metadata;
    const isOfRepository =
      name.startsWith(namePrefix) &&
      /^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/.test(name.slice(namePrefix.length));
    if (!isOfRepository || wanted.has(name)) continue;
    await clusterApi.delete(secrets, metadata, {}, signal);
    await clusterApi.delete(configMaps, metadata, {}, signal);
  }
}
