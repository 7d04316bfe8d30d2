// The words may be another cluster's, and end up in a command: so nothing but a plain name is taken from them.
const refusedLink = /User "(system:link:([a-z0-9][a-z0-9.-]{0,62}))" cannot /;

/** A link begins without rights, and the refusal names a resource that nobody has asked for by name. */
export function adviseOnRights(message: string, namespace: string): string | undefined {
  const [, user, link] = refusedLink.exec(message) ?? [];
  if (user === undefined || link === undefined) return undefined;
  const command = `kubectl create rolebinding ${link} -n ${namespace} --clusterrole=muster:link-peer --user=${user}`;
  return `in the cluster that knows the other as ${link}, grant access with "${command}"; for a source of copies, muster:link-source is enough`;
}
