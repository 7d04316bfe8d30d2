import type { ClusterLink } from '../generated/cluster-link.ts';
import { musterApiVersion, type KubernetesObject } from '../meta.ts';
import { systemNamespace } from '../names.ts';

export type LinkType = NonNullable<ClusterLink['spec']['type']>;

const userPrefix = 'system:link:';
const serverSuffix = '.link.muster.internal';
const serverNamePattern = /^([a-z0-9-]{1,63})\.([0-9a-f-]{36})\.link\.muster\.internal$/;

/** The user as whom the other cluster of a link is known here. No login of another kind can have such a name. */
export function linkUserName(linkName: string): string {
  return userPrefix + linkName;
}

/** The link by which a user has come; undefined for everybody else. */
export function linkOfUser(userName: string): string | undefined {
  return userName.startsWith(userPrefix) ? userName.slice(userPrefix.length) : undefined;
}

/** Below this path of our API is that of the other cluster, asked as the link's identity. */
export function linkProxyPath(linkName: string): string {
  return `/apis/${musterApiVersion}/clusterlinks/${encodeURIComponent(linkName)}/proxy`;
}

export function linkTypeOf({ spec }: Pick<ClusterLink, 'spec'>): LinkType {
  return spec.type ?? 'bidirectional';
}

/** Whether the other cluster may log in here by it. */
export function isAnswering(link: Pick<ClusterLink, 'spec'>): boolean {
  return ['bidirectional', 'inbound'].includes(linkTypeOf(link));
}

/** What the other cluster asks for in its TLS handshake. With the uid in it, strangers cannot try out which links there are. */
export function linkServerName({ metadata: { name, uid = '' } }: KubernetesObject): string {
  return `${name}.${uid}${serverSuffix}`;
}

export function parseLinkServerName(
  serverName: string,
): { readonly name: string; readonly uid: string } | undefined {
  const [, name, uid] = serverNamePattern.exec(serverName) ?? [];
  return name === undefined || uid === undefined ? undefined : { name, uid };
}

/** The Secret with the token of a link, where nobody has named another: the one that it issues, or that `muster` hands it. */
export function linkTokenPlace(linkName: string): { readonly namespace: string; readonly name: string } {
  return { namespace: systemNamespace, name: `link-token-${linkName}` };
}
