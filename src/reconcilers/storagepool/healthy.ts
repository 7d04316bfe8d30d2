import type { StoragePoolStatusMember } from '../../api/generated/storage-pool.ts';
import type { ReadyDeps } from '../created-on-members.ts';
import { formatTruncatedNames } from '../in-use.ts';
import { settled, settledFalse, type Step } from '../step.ts';

interface WithMemberParts {
  readonly status: { readonly members?: readonly StoragePoolStatusMember[] | undefined };
}

/**
 * Reports the pool's health. The step always settles, because a pool with a warning is still used. The members record
 * the Events.
 */
export const poolHealthStep: Step<WithMemberParts, ReadyDeps> = {
  condition: 'Healthy',
  isBookkeeping: true,
  run({ status: { members = [] } }, { listOnlineMembers }) {
    const online = new Set(listOnlineMembers());
    const troubles = members
      .filter(({ name }) => online.has(name))
      .flatMap(({ name, state, warnings }) => {
        const warning =
          state === 'Unavailable' || state === 'Errored'
            ? { reason: state, message: 'the pool is not usable' }
            : warnings?.[0];
        return warning === undefined ? [] : [{ name, ...warning }];
      });
    const [first, ...others] = troubles;
    if (first === undefined) return settled;
    const more =
      others.length === 0 ? '' : ` (see also ${formatTruncatedNames(others.map(({ name }) => name))})`;
    return settledFalse(first.reason, `${first.name}: ${first.message}${more}`);
  },
};
