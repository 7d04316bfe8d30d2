import { settled, type Step } from './step.ts';

export interface PruneRemovedMembersDeps {
  readonly hasMember: (name: string) => boolean;
}

interface WithMemberParts {
  readonly status: { members?: { readonly name: string }[] | undefined };
}

/**
 * Removes the status entries of members that have left the cluster; every other member removes its own. If a stale cache
 * causes an entry to be removed too early, its member writes it again.
 */
export const pruneRemovedMembersStep: Step<WithMemberParts, PruneRemovedMembersDeps> = {
  run({ status }, { hasMember }) {
    const { members = [] } = status;
    const present = members.filter(({ name }) => hasMember(name));
    if (present.length < members.length) status.members = present;
    return settled;
  },
};
