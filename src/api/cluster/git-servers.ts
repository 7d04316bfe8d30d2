// Which private servers a GitRepository may fetch from.
import { asObject, isJsonObject, valueAt } from '../../base/json-object.ts';
import type { Cluster } from '../generated/cluster.ts';
import type { GitRepository } from '../generated/git-repository.ts';
import { systemNamespace } from '../names.ts';

/** Only administrators write in muster-system, so a repository there needs no entry, which would open it to every namespace. */
export function listAllowedServers(
  cluster: Cluster | undefined,
  { metadata, spec }: Pick<GitRepository, 'metadata' | 'spec'>,
): readonly string[] {
  return metadata.namespace === systemNamespace ? [spec.url] : listChosenServers(cluster);
}

/** Leaves out the entries that `muster init --git-url` added before 0.7.0, unless an administrator has declared them too. */
export function listChosenServers(cluster: Cluster | undefined): readonly string[] {
  const entries = (cluster?.metadata.managedFields ?? []).filter(isJsonObject);
  return (cluster?.spec?.gitServers ?? []).filter((url) => {
    const owners = entries.filter((entry) =>
      Object.hasOwn(
        asObject(valueAt(entry, ['fieldsV1', 'f:spec', 'f:gitServers'])),
        `v:${JSON.stringify(url)}`,
      ),
    );
    return owners.length === 0 || owners.some(({ manager }) => manager !== 'muster-init');
  });
}
