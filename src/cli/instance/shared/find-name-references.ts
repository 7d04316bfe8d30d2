import { clusters } from '../../../api/generated/resources.ts';
import { entriesMatchInstance } from '../../../api/instance/host-access.ts';
import { findReferences, listFields, listReferringKinds } from '../../../api/references/find-references.ts';
import type { ReferenceField } from '../../../api/references/reference-field.ts';
import { asObject, asTexts } from '../../../base/json-object.ts';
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
      entriesMatchInstance(list, { namespace, name: from }) &&
      !entriesMatchInstance(list, { namespace: toNamespace, name: to });
    return lists.some(isLost)
      ? [`${said} and does not follow the ${isRename ? 'rename' : 'move'}; add ${toNamespace}/${to} there`]
      : [];
  };
  const lines: string[] = [];
  const isAffected = ({ kinds, path, rename }: ReferenceField): boolean =>
    // The API warns of the other references to an instance that a user deletes.
    kinds.includes('Instance') &&
    path[0] === 'spec' &&
    (rename === 'warn' || (rename === 'follow' && to !== undefined));
  for (const resource of listReferringKinds('Instance', isAffected))
    for (const object of (await listIfAllowed(connection, resource, namespace)) ?? []) {
      const owner = resource === clusters ? 'the Cluster' : `${object.kind} ${object.metadata.name}`;
      for (const field of listFields(object.kind, isAffected)) {
        if (field.rename === 'warn')
          lines.push(
            ...describeLost(`${field.path.slice(0, 2).join('.')} of ${owner}`, readLists(object, field.path)),
          );
        else if (
          findReferences(object, (one) => one === field).some(({ targets }) => targets[0]?.name === from)
        )
          lines.push(`${owner} ${isRename ? `will refer to ${to}` : `loses its target ${from}`}`);
      }
    }
  return lines;
}

/** Returns the lists of names at a path that ends in one. */
function readLists(value: unknown, [first = '', ...rest]: readonly string[]): readonly (readonly string[])[] {
  if (rest.length === 0) return [asTexts(value)];
  return (Array.isArray(value) ? value : [asObject(value)[first]]).flatMap((item) => readLists(item, rest));
}
