import { clusters, networkForwards, networks } from '../../../api/generated/resources.ts';
import { namesInstance } from '../../../api/instance/host-access.ts';
import type { ClusterConnection } from '../../shared/cluster-connection.ts';
import { listIfAllowed } from './require-existing.ts';

/**
 * Returns a line for each object that refers to an instance by name, before it is renamed to `to` or, without `to`, deleted.
 * Grants never follow a rename, because only their owner may change them.
 */
export async function findNameReferences(
  connection: Pick<ClusterConnection, 'clusterApi' | 'namespace' | 'signal'>,
  from: string,
  to?: string,
  toNamespace = connection.namespace,
): Promise<readonly string[]> {
  const { namespace } = connection;
  const isRename = to !== undefined && toNamespace === namespace;
  const describeLost = (field: string, lists: readonly (readonly string[])[]): readonly string[] => {
    const said = `${field} names ${namespace}/${from}`;
    if (to === undefined)
      return lists.flat().includes(`${namespace}/${from}`)
        ? [`${said}, and will apply to a new instance of that name`]
        : [];
    const isLost = (list: readonly string[]): boolean =>
      namesInstance(list, { namespace, name: from }) &&
      !namesInstance(list, { namespace: toNamespace, name: to });
    return lists.some(isLost)
      ? [`${said} and does not follow the ${isRename ? 'rename' : 'move'}; add ${toNamespace}/${to} there`]
      : [];
  };
  const [forwards = [], allNetworks = [], allClusters = []] = await Promise.all([
    listIfAllowed(connection, networkForwards, namespace),
    listIfAllowed(connection, networks, namespace),
    listIfAllowed(connection, clusters, namespace),
  ]);
  return [
    ...forwards
      .filter(({ spec }) => spec.targets.some(({ instance }) => instance === from))
      .map(
        ({ metadata }) =>
          `NetworkForward ${metadata.name} ${isRename ? `will target ${to}` : `loses its target ${from}`}`,
      ),
    ...allNetworks.flatMap(({ metadata, spec: { grants = [], unfilteredInstances = [] } }) => [
      ...describeLost(
        `spec.grants of Network ${metadata.name}`,
        grants.map(({ instances }) => instances),
      ),
      ...describeLost(`spec.unfilteredInstances of Network ${metadata.name}`, [unfilteredInstances]),
    ]),
    ...allClusters.flatMap(({ spec }) =>
      describeLost(
        'spec.hostAccess of the Cluster',
        spec?.hostAccess?.map(({ instances = [] }) => instances) ?? [],
      ),
    ),
  ];
}
