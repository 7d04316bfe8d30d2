// The message may come from another cluster and ends up in a command, so only a plain name is extracted from it.
const refusedLink = /User "(system:link:([a-z0-9][a-z0-9.-]{0,62}))" cannot /;

/**
 * Returns advice on granting access. A new link has no permissions, and the API's error names a resource that the user
 * never asked for.
 */
export function adviseOnRights(message: string, namespace: string): string | undefined {
  const [, user, link] = refusedLink.exec(message) ?? [];
  if (user === undefined || link === undefined) return undefined;
  const command = `kubectl create rolebinding ${link} -n ${namespace} --clusterrole=muster:link-peer --user=${user}`;
  return `in the cluster that knows the other as ${link}, grant access with "${command}"; for a source of copies, muster:link-source is enough`;
}
