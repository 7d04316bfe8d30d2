import { clusters, networkForwards, networks } from '../../api/generated/resources.ts';
import { namesInstance } from '../../api/instance/host-access.ts';
import type { ClusterConnection } from '../cluster-connection.ts';
import { listIfAllowed } from './require-existing.ts';

/** Returns a line for each object that refers to an instance by name. Grants do not follow a rename: only their owner may change them. */
export async function findNameReferences(
  connection: Pick<ClusterConnection, 'clusterApi' | 'namespace' | 'signal'>,
  from: string,
  name: string,
): Promise<readonly string[]> {
  const { namespace } = connection;
  const sayLost = (field: string, lists: readonly (readonly string[])[]): readonly string[] =>
    lists.some(
      (list) => namesInstance(list, { namespace, name: from }) && !namesInstance(list, { namespace, name }),
    )
      ? [`${field} names ${namespace}/${from} and does not follow the rename; add ${namespace}/${name} there`]
      : [];
  const [forwards = [], allNetworks = [], allClusters = []] = await Promise.all([
    listIfAllowed(connection, networkForwards, namespace),
    listIfAllowed(connection, networks, namespace),
    listIfAllowed(connection, clusters, namespace),
  ]);
  return [
    ...forwards
      .filter(({ spec }) => spec.targets.some(({ instance }) => instance === from))
      .map(({ metadata }) => `NetworkForward ${metadata.name} will target ${name}`),
    ...allNetworks.flatMap(({ metadata, spec: { grants = [], unfilteredInstances = [] } }) => [
      ...sayLost(
        `spec.grants of Network ${metadata.name}`,
        grants.map(({ instances }) => instances),
      ),
      ...sayLost(`spec.unfilteredInstances of Network ${metadata.name}`, [unfilteredInstances]),
    ]),
    ...allClusters.flatMap(({ spec }) =>
      sayLost('spec.hostAccess of the Cluster', spec?.hostAccess?.map(({ instances }) => instances) ?? []),
    ),
  ];
}
