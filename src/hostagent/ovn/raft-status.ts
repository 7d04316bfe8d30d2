export interface RaftStatus {
  /** The server has joined its cluster and knows the leader. */
  readonly isConnected: boolean;
  readonly isLeader: boolean;
  readonly hasLeft: boolean;
  /** IP addresses. */
  readonly servers: readonly string[];
}

/** Parses the output of `cluster/status`. */
export function parseRaftStatus(text: string): RaftStatus {
  const field = (name: string): string | undefined => new RegExp(`^${name}: (.*)$`, 'm').exec(text)?.[1];
  const isMember = field('Status') === 'cluster member';
  return {
    isConnected: isMember && (field('Leader') ?? 'unknown') !== 'unknown',
    isLeader: isMember && field('Role') === 'leader',
    hasLeft: field('Status') === 'left cluster',
    servers: [...text.matchAll(/^ +\w+ \(\w+ at ssl:\[?([\w.:]+?)\]?:\d+\)/gm)].map(
      ([, address = '']) => address,
    ),
  };
}
