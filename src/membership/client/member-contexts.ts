/** The fields of a kubeconfig file that we write. Other fields are preserved. */
export interface KubeconfigFile {
  readonly clusters?: readonly NamedCluster[];
  readonly contexts?: readonly NamedContext[];
  readonly 'current-context'?: string;
}

interface NamedCluster {
  readonly name: string;
  readonly cluster: { readonly server?: string; readonly 'certificate-authority-data'?: string };
}

interface NamedContext {
  readonly name: string;
  readonly context: { readonly cluster: string; readonly user: string; readonly namespace?: string };
}

export interface ReachableMember {
  readonly name: string;
  /** `https://host:port`, for clients. */
  readonly server: string;
  /** The address that the other members use, which a client on a member's host can use too. */
  readonly memberServer: string;
}

export interface ReachableCluster {
  readonly members: readonly ReachableMember[];
  /** `https://host:port` of the virtual address. */
  readonly virtualServer: string | undefined;
}

/**
 * Returns the file with one context per member, named `CONTEXT-MEMBER`, next to the current one. Removes the contexts of
 * former members and keeps unrelated ones. Returns undefined if nothing changes or there is no current context.
 */
export function withMemberContexts<T extends KubeconfigFile>(
  file: T,
  { members, virtualServer }: ReachableCluster,
): T | undefined {
  const { clusters = [], contexts = [] } = file;
  const base = findBase(file);
  const cluster = clusters.find(({ name }) => name === base?.context.cluster);
  if (base === undefined || cluster === undefined || members.length === 0) return undefined;
  const authority = cluster.cluster['certificate-authority-data'];
  // If the contexts are already named after the members, keep that convention.
  const isPlain = members.some(({ name }) => name === base.name);
  const nameOf = (member: string): string => (isPlain ? member : `${base.name}-${member}`);
  const isOurs = (name: string): boolean => isPlain || name.startsWith(`${base.name}-`);
  const ofSameCluster = new Set(
    clusters
      .filter((one) => one.cluster['certificate-authority-data'] === authority && isOurs(one.name))
      .map(({ name }) => name),
  );
  const server = virtualServer ?? reconcileServer(cluster.cluster.server, members);
  const fresh = members.map((member) => ({ name: nameOf(member.name), server: member.server }));
  const changed = {
    ...file,
    clusters: [
      ...clusters
        .filter(({ name }) => !ofSameCluster.has(name))
        .map((one) => (one === cluster ? { ...one, cluster: { ...one.cluster, server } } : one)),
      ...fresh.map((one) => ({ name: one.name, cluster: { ...cluster.cluster, server: one.server } })),
    ],
    contexts: [
      ...contexts.filter(({ context }) => !ofSameCluster.has(context.cluster)),
      ...fresh.map(({ name }) => ({ name, context: { ...base.context, cluster: name } })),
    ],
    'current-context': keepCurrent(file, fresh, base.name),
  };
  return JSON.stringify(changed) === JSON.stringify(file) ? undefined : changed;
}

/** Returns the context that the per-member contexts are named after. The current context may be a per-member one. */
function findBase({ contexts = [], 'current-context': current }: KubeconfigFile): NamedContext | undefined {
  const chosen = contexts.find(({ name }) => name === current);
  const bases = contexts.filter(
    ({ name, context }) => current?.startsWith(`${name}-`) === true && context.user === chosen?.context.user,
  );
  return bases.toSorted((a, b) => a.name.length - b.name.length)[0] ?? chosen;
}

function reconcileServer(
  server: string | undefined,
  members: readonly ReachableMember[],
): string | undefined {
  const isKnown = members.some((member) => member.server === server || member.memberServer === server);
  return isKnown ? server : members[0]?.server;
}

function keepCurrent(
  { 'current-context': current }: KubeconfigFile,
  fresh: readonly { readonly name: string }[],
  base: string,
): string {
  const isThere = current === base || fresh.some(({ name }) => name === current);
  return isThere && current !== undefined ? current : base;
}
