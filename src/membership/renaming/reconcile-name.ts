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
import { followChanges, type Changes } from '../../runtime/follow-changes.ts';
import type { Informer } from '../../runtime/informer.ts';
import { editOwnStatus } from '../edit-own-status.ts';
import { fieldManager, renameReferences, type RenamingDeps } from './rename-references.ts';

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
const mostLooks = 100;

/**
 * Watches for a request to rename this member, and carries it out. Resolves with the name under which the member has to
 * be started again, its work being stopped; with undefined at the abort.
 */
export async function reconcileName(deps: NameDeps, signal: AbortSignal): Promise<string | undefined> {
  const { peers, members: informer, clock } = deps;
  using changes = followChanges([peers, informer], clock);
  while (!isAborted(signal)) {
    const name = await look(deps, changes, signal);
    if (name !== undefined) return name;
  }
  return undefined;
}

/** Answers the name under which this member has to be started again, or waits until another look is due. */
async function look(deps: NameDeps, changes: Changes, signal: AbortSignal): Promise<string | undefined> {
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

/** What this member remembers may be older than its name: only the cluster can say. */
async function settle(deps: NameDeps, changes: Changes, signal: AbortSignal): Promise<string | undefined> {
  const { store, peers, self, clock, logger, stopWork } = deps;
  // Without a majority nobody can say, and nothing is decided by names.
  if (!(await succeedsWithin(clock, barrierLimitMs, (until) => store.readBarrier(until), signal))) {
    await changes.wait(retryMs, signal);
    return undefined;
  }
  const current = peers.findById(self.id)?.name ?? self.name;
  if (current === self.name) {
    await waitForReferences(deps, signal);
    return undefined;
  }
  // Renamed, and cut short before it wrote the name down.
  logger.warn({ from: self.name, to: current }, 'the cluster knows this member by another name');
  await stopWork();
  return current;
}

/** The member that leads gives all objects the new name; one of an earlier release does not know that it should. */
async function waitForReferences(deps: NameDeps, signal: AbortSignal): Promise<void> {
  const { peers, self, clock, logger } = deps;
  const isOver = (): boolean => peers.findById(self.id)?.formerName === undefined;
  for (let look = 0; look < mostLooks && !isOver(); look += 1) {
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
    // The next look goes on where this one ended.
    logger.warn({ reason: describeError(error) }, 'some objects still have the old name');
  }
}

/** Tells who waits for it that this member has started under its new name; answers whether nothing is left to tell. */
async function confirm(deps: NameDeps, own: Member | undefined, signal: AbortSignal): Promise<boolean> {
  const renaming = findCondition(own?.status, 'Renamed');
  if (renaming?.status !== 'Unknown') return true;
  const message = renaming.message.replace(/[,;] .*/, '');
  return say(deps, { status: 'True', reason: 'Renamed', message }, signal).catch((error: unknown) => {
    deps.logger.debug({ reason: describeError(error) }, 'the new name could not be confirmed yet');
    return false;
  });
}

/** Before anything is stopped: would this member get the name now? */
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

/** Answers the name that holds afterwards. */
async function takeName(deps: NameDeps, desired: string, signal: AbortSignal): Promise<string> {
  const { self, peers, logger } = deps;
  try {
    await askForName(deps, desired, signal);
    logger.info({ from: self.name, to: desired }, 'this member was renamed');
    return desired;
  } catch (error) {
    // An outcome that is not known shows in the directory, here or after the restart.
    const known = peers.findById(self.id)?.name ?? self.name;
    const reason = describeError(error);
    logger.error({ from: self.name, to: desired, known, reason }, 'renaming this member failed, retrying');
    // It would be refused again, and each try stops what this member does.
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

/** And not one that passes, such as a store without a majority, or a write that came in between. */
function isRefusal(error: unknown): error is Error {
  return isApiError(error, 'AlreadyExists', 'BadRequest', 'Forbidden', 'InternalError', 'NotFound');
}

/** Says on the Member why the request cannot be had, and then takes it away, so that it is not tried for ever. */
async function refuse(deps: NameDeps, desired: string, problem: string, signal: AbortSignal): Promise<void> {
  const { clusterApi, self, logger } = deps;
  logger.warn({ to: desired, problem }, 'this member was not renamed');
  const message = `it cannot be renamed to "${desired}": ${problem}`;
  try {
    if (!(await say(deps, { status: 'False', reason: 'Refused', message }, signal))) return;
    const metadata = { annotations: { [renameAnnotation]: null } };
    await clusterApi.mergePatch(members, { name: self.name }, { metadata }, { fieldManager }, signal);
  } catch (error) {
    // The request is still there, and is refused again at the next look.
    logger.debug({ reason: describeError(error) }, 'cannot report the refusal yet');
  }
}

async function say(
  { clusterApi, self, clock }: NameDeps,
  saying: ConditionText,
  signal: AbortSignal,
): Promise<boolean> {
  const own = { name: self.name, fieldManager };
  const edited = await editOwnStatus(
    clusterApi,
    own,
    (status) => void setCondition(status, { type: 'Renamed', ...saying }, clock.now()),
    signal,
  );
  return edited !== undefined;
}
