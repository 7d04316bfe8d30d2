/** What is known of a standby copy or a backup of one instance. */
export interface CopyState {
  /** The name of a volume that the instance needs, and that the copy does not have. */
  readonly lackingVolume: string | undefined;
  /** The member whose host stores the copy. Undefined if it is outside the hosts. */
  readonly host: string | undefined;
  /** Why its holder cannot vouch for it now. */
  readonly doubt: string | undefined;
}

export interface CopyProblem {
  readonly reason: 'Incomplete' | 'Unconfirmed';
  readonly cause: string;
}

/** The rule for every kind of copy: it has all disks, it outlasts the loss of these members, and its holder has seen it recently. */
export function findCopyProblem(
  { lackingVolume, host, doubt }: CopyState,
  lost: ReadonlySet<string>,
): CopyProblem | undefined {
  if (lackingVolume !== undefined) return { reason: 'Incomplete', cause: `it lacks volume ${lackingVolume}` };
  if (host !== undefined && lost.has(host))
    return { reason: 'Unconfirmed', cause: `it is on member ${host}, which fails too` };
  return doubt === undefined ? undefined : { reason: 'Unconfirmed', cause: doubt };
}
