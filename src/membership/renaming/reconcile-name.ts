import { isApiError } from '../../api/api-error.ts';
import { findCondition, setCondition, type ConditionText } from '../../api/conditions.ts';
import type { Member } from '../../api/generated/member.ts';
import { members } from '../../api/generated/resources.ts';
import { renameAnnotation } from '../../api/names.ts';
import type { Clock } from '../../base/clock.ts';
import { createDeadline, succeedsWithin } from '../../base/deadline.ts';
import { describeError } from '../../base/describe-error.ts';
import type { Peer, PeerDirectory } from '../../consensus/membership/membership.ts';
import type { Store } from '../../consensus/store/store.ts';
import { isAborted, pause } from '../../runtime/backoff.ts';
import type { ClusterApi } from '../../runtime/cluster-api.ts';
import { createChangeWaiter, type ChangeWaiter } from '../../runtime/create-change-waiter.ts';
import { fieldManager } from '../../workflows/propagate-rename.ts';
import type { Informer } from '../../runtime/informer.ts';
import { editOwnStatus } from '../edit-own-status.ts';
import { renameReferences, type RenamingDeps } from './rename-references.ts';

export interface NameDeps extends RenamingDeps {
  readonly store: Pick<Store, 'readBarrier'>;
  readonly peers: PeerDirectory;
  readonly members: Informer<Member>;
  /** Authenticates as a controller, because it changes more than the Member's status. */
  readonly clusterApi: ClusterApi;
  /** Stops everything that acts under the old name, especially the host agent. */
  readonly stopWork: () => Promise<void>;
  /** The Raft id and the name with which this member was started. */
  readonly self: { readonly id: string; readonly name: string };
  readonly clock: Clock;
}

const retryMs = 1_000;
const lookEveryMs = 60_000;
const barrierLimitMs = 5_000;
const renameLimitMs = 15_000;
const referencesLimitMs = 60_000;
const lookMs = 100;
const maxChecks = 100;

/**
 * Watches for a request to rename this member, and carries it out. Stops the member's work and resolves with the name under
 * which it must restart. Resolves with undefined when aborted.
 */
export async function reconcileName(deps: NameDeps, signal: AbortSignal): Promise<string | undefined> {
  const { peers, members: informer, clock } = deps;
  using changes = createChangeWaiter([peers, informer], clock);
  while (!isAborted(signal)) {
    const name = await look(deps, changes, signal);
    if (name !== undefined) return name;
  }
  return undefined;
}

/** Returns the name under which this member must restart. Otherwise waits until the next check, and returns undefined. */
async function look(deps: NameDeps, changes: ChangeWaiter, signal: AbortSignal): Promise<string | undefined> {
  const { peers, members: informer, self, stopWork } = deps;
  const { name: known, formerName }: Partial<Peer> = peers.findById(self.id) ?? self;
  if (known !== self.name || formerName !== undefined) return settle(deps, changes, signal);
  const own = informer.get(self.name);
  const isConfirmed = await confirm(deps, own, signal);
  const desired = own?.metadata.annotations?.[renameAnnotation];
  if (desired !== undefined && (await canHave(deps, desired, signal))) {
    await stopWork();
    return takeName(deps, desired, signal);
  }
  await changes.wait(isConfirmed && desired === undefined ? lookEveryMs : retryMs, signal);
  return undefined;
}

/**
 * Checks the member's name after a read barrier, because the local cache may be stale. Returns the name if it has changed.
 */
async function settle(
  deps: NameDeps,
  changes: ChangeWaiter,
  signal: AbortSignal,
): Promise<string | undefined> {
  const { store, peers, self, clock, logger, stopWork } = deps;
  // Without quorum the name cannot be confirmed, but no decision that depends on names can be made either.
  if (!(await succeedsWithin(clock, barrierLimitMs, (until) => store.readBarrier(until), signal))) {
    await changes.wait(retryMs, signal);
    return undefined;
  }
  const current = peers.findById(self.id)?.name ?? self.name;
  if (current === self.name) {
    await waitForReferences(deps, signal);
    return undefined;
  }
  // The member was renamed, but was interrupted before it saved the new name.
  logger.warn({ from: self.name, to: current }, 'the cluster knows this member by another name');
  await stopWork();
  return current;
}

/** Waits for the leader to update references to the old name. Falls back to doing it here, as an older leader does not. */
async function waitForReferences(deps: NameDeps, signal: AbortSignal): Promise<void> {
  const { peers, self, clock, logger } = deps;
  const isOver = (): boolean => peers.findById(self.id)?.formerName === undefined;
  for (let look = 0; look < maxChecks && !isOver(); look += 1) {
    if (!(await pause(clock, lookMs, signal))) return;
  }
  if (isOver()) return;
  logger.warn(
    { member: self.name },
    "the leader did not update references to this member's old name; updating them locally",
  );
  try {
    using deadline = createDeadline(clock, referencesLimitMs, 'updating references to the old name', signal);
    await renameReferences(deps, self.id, deadline.signal);
  } catch (error) {
    // The next pass continues with the remaining objects.
    logger.warn({ reason: describeError(error) }, 'some objects still have the old name');
  }
}

/** Sets the Renamed condition once this member runs under its new name. Returns false if the write must be retried. */
async function confirm(deps: NameDeps, own: Member | undefined, signal: AbortSignal): Promise<boolean> {
  const renaming = findCondition(own?.status, 'Renamed');
  if (renaming?.status !== 'Unknown') return true;
  const message = renaming.message.replace(/[,;] .*/, '');
  return say(deps, { status: 'True', reason: 'Renamed', message }, signal).catch((error: unknown) => {
    deps.logger.debug({ reason: describeError(error) }, 'the new name could not be confirmed yet');
    return false;
  });
}

/** Checks with a dry run that the rename would succeed, before any work is stopped. */
async function canHave(deps: NameDeps, desired: string, signal: AbortSignal): Promise<boolean> {
  try {
    await askForName(deps, desired, signal, { isDryRun: true });
    return true;
  } catch (error) {
    if (isRefusal(error)) await refuse(deps, desired, error.message, signal);
    else if (!isAborted(signal)) {
      const fields = { to: desired, reason: describeError(error) };
      deps.logger.warn(fields, 'cannot rename this member now, retrying');
    }
    return false;
  }
}

/** Renames the member. Returns its name afterwards, which is the old one if the rename failed. */
async function takeName(deps: NameDeps, desired: string, signal: AbortSignal): Promise<string> {
  const { self, peers, logger } = deps;
  try {
    await askForName(deps, desired, signal);
    logger.info({ from: self.name, to: desired }, 'this member was renamed');
    return desired;
  } catch (error) {
    // If the outcome is unknown, the peer directory shows it, now or after the restart.
    const known = peers.findById(self.id)?.name ?? self.name;
    const reason = describeError(error);
    logger.error({ from: self.name, to: desired, known, reason }, 'renaming this member failed, retrying');
    // Drop a rejected request: it would be rejected again, and each attempt stops this member's work.
    if (known === self.name && isRefusal(error)) await refuse(deps, desired, reason, signal);
    return known;
  }
}

async function askForName(
  { clusterApi, self, clock }: NameDeps,
  name: string,
  parent: AbortSignal,
  dryRun: { readonly isDryRun?: true } = {},
): Promise<void> {
  using deadline = createDeadline(clock, renameLimitMs, `renaming member ${self.name} to ${name}`, parent);
  const options = { subresource: 'peer', fieldManager, ...dryRun } as const;
  await clusterApi.mergePatch(members, { name: self.name }, { name }, options, deadline.signal);
}

/** Whether the error is permanent, unlike a loss of quorum or a write conflict. */
function isRefusal(error: unknown): error is Error {
  return isApiError(error, 'AlreadyExists', 'BadRequest', 'Forbidden', 'InternalError', 'NotFound');
}

/** Reports on the Member why the rename was rejected, then removes the request so that it is not retried forever. */
async function refuse(deps: NameDeps, desired: string, problem: string, signal: AbortSignal): Promise<void> {
  const { clusterApi, self, logger } = deps;
  logger.warn({ to: desired, problem }, 'this member was not renamed');
  const message = `it cannot be renamed to "${desired}": ${problem}`;
  try {
    if (!(await say(deps, { status: 'False', reason: 'Refused', message }, signal))) return;
    const metadata = { annotations: { [renameAnnotation]: null } };
    await clusterApi.mergePatch(members, { name: self.name }, { metadata }, { fieldManager }, signal);
  } catch (error) {
    // The request remains, so the next pass rejects it again.
    logger.debug({ reason: describeError(error) }, 'cannot report the refusal yet');
  }
}

async function say(
  { clusterApi, self, clock }: NameDeps,
  conditionText: ConditionText,
  signal: AbortSignal,
): Promise<boolean> {
  const own = { name: self.name, fieldManager };
  const edited = await editOwnStatus(
    clusterApi,
    own,
    (status) => void setCondition(status, { type: 'Renamed', ...conditionText }, clock.now()),
    signal,
  );
  return edited !== undefined;
}
