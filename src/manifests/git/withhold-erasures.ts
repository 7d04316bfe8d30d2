import type { Erasure, WithheldErasure } from './erasure.ts';
import type { EnforcedCommit, RepositoryState } from './repository-state.ts';
import { isUnchangedIgnoringStatus } from './watch-objects.ts';

/**
 * Returns the erasure if it has to wait. A manual change may match a commit that has not been fetched yet, so only a
 * fetch that began after the change was seen can confirm that the enforced commit is still the desired state.
 */
export function withholdErasure(
  state: Pick<RepositoryState, 'fetched' | 'fetchesBegun' | 'repository'>,
  kept: EnforcedCommit,
  erasure: Erasure,
  earlier: WithheldErasure | undefined,
): WithheldErasure | undefined {
  const { fetched, fetchesBegun, repository } = state;
  const isKnown = earlier !== undefined && isUnchangedIgnoringStatus(earlier.live, erasure.live);
  const seenAfterFetch = isKnown ? earlier.seenAfterFetch : fetchesBegun;
  const because = (cause: WithheldErasure['cause']): WithheldErasure => ({
    ...erasure,
    seenAfterFetch,
    cause,
  });
  const { id } = kept.stored.content.commit;
  if (fetched === undefined || fetched.generation !== repository.metadata.generation)
    return because('awaitsFetch');
  if (fetched.serial <= seenAfterFetch) return because('awaitsFetch');
  if (erasure.loss.hasNoDiskYet === true) return undefined;
  if (fetched.error !== undefined) return because('fetchFailed');
  if (fetched.asked !== kept.stored.asked || (fetched.content?.commit.id ?? id) !== id)
    return because('notNewest');
  // `approvedCommit` stays in the spec, but covers only the first apply of that commit, and no revert of later drift.
  const { hold, approvedCommit } = repository.spec;
  const isApproved = !kept.isApplied && approvedCommit === id;
  const isHarmless = hold === 'None' || (hold !== 'Disruption' && erasure.loss.isDisposable === true);
  return isHarmless || isApproved || erasure.action === 'Delete' ? undefined : because('held');
}

const causes: Readonly<Record<WithheldErasure['cause'], string>> = {
  awaitsFetch: 'a fetch has yet to confirm that the commit is the newest',
  fetchFailed: 'the commit may not be the newest, because the fetch has failed',
  notNewest: 'the commit is not the newest',
  held: 'spec.hold forbids that; commit the change, or undo it by hand',
};

export function describeWithheld({ action, object, loss, cause }: WithheldErasure): string {
  return `${object} is not ${action === 'Delete' ? 'pruned' : 'set to the commit'}, because that may erase data (${loss.text}) and ${causes[cause]}`;
}
