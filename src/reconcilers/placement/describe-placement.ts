interface Decision {
  readonly member?: string | undefined;
  readonly passedOver?:
    | readonly { readonly reason: string; readonly members: readonly string[]; readonly count: number }[]
    | undefined;
}

const namesShown = 3;
const irregularVerbs = new Map([
  ['is', 'are'],
  ['has', 'have'],
  ['does', 'do'],
  ['was', 'were'],
]);

/** One line for a condition: "on member b; a is offline; c, d have more instances". */
export function describePlacement({ member, passedOver = [] }: Decision): string {
  const reasons = passedOver.map(({ reason, members, count }) => {
    const more = count > namesShown ? ` and ${count - namesShown} more` : '';
    return `${members.slice(0, namesShown).join(', ')}${more} ${count > 1 ? pluralize(reason) : reason}`;
  });
  if (member !== undefined) return [`on member ${member}`, ...reasons].join('; ');
  return reasons.length === 0 ? 'the cluster has no members' : `no member is suitable: ${reasons.join('; ')}`;
}

/** A reason is stored as a singular predicate, such as "is offline". */
function pluralize(reason: string): string {
  return reason
    .replace(/^\w+/, (verb) => irregularVerbs.get(verb) ?? verb.replace(/s$/, ''))
    .replace(/^(share) its /, '$1 their ');
}
