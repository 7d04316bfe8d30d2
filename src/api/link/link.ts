import type { ClusterLink } from '../generated/cluster-link.ts';
import { musterApiVersion, type KubernetesObject } from '../meta.ts';
import { systemNamespace } from '../names.ts';

export type LinkType = NonNullable<ClusterLink['spec']['type']>;

const userPrefix = 'system:link:';
const serverSuffix = '.link.muster.internal';
const serverNamePattern = /^([a-z0-9-]{1,63})\.([0-9a-f-]{36})\.link\.muster\.internal$/;

/** Returns the user name under which a link's other cluster is known here. No other kind of login can have such a name. */
export function linkUserName(linkName: string): string {
  return userPrefix + linkName;
}

/** Returns the link that a user name belongs to, or undefined for any other user. */
export function linkOfUser(userName: string): string | undefined {
  return userName.startsWith(userPrefix) ? userName.slice(userPrefix.length) : undefined;
}

/** Returns the path of our API under which the other cluster's API is proxied, with the link's identity. */
export function linkProxyPath(linkName: string): string {
  return `/apis/${musterApiVersion}/clusterlinks/${encodeURIComponent(linkName)}/proxy`;
}

export function linkTypeOf({ spec }: Pick<ClusterLink, 'spec'>): LinkType {
  return spec.type ?? 'bidirectional';
}

/** Whether the other cluster may authenticate here through this link. */
export function acceptsInboundRequests(link: Pick<ClusterLink, 'spec'>): boolean {
  return ['bidirectional', 'inbound'].includes(linkTypeOf(link));
}

/**
 * The TLS server name that the other cluster requests. It includes the uid, so that unauthenticated clients cannot probe
 * for links.
 */
export function linkServerName({ metadata: { name, uid = '' } }: KubernetesObject): string {
  return `${name}.${uid}${serverSuffix}`;
}

export function parseLinkServerName(
  serverName: string,
): { readonly name: string; readonly uid: string } | undefined {
  const [, name, uid] = serverNamePattern.exec(serverName) ?? [];
  return name === undefined || uid === undefined ? undefined : { name, uid };
}

/** The default Secret for a link's token: the token that the link issues, or the one that `muster` passes to it. */
export function linkTokenSecretName(linkName: string): { readonly namespace: string; readonly name: string } {
  return { namespace: systemNamespace, name: `link-token-${linkName}` };
}
