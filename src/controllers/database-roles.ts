import { memberSettings } from '../api/defaults.ts';
import { memberStateOf } from '../api/cluster/member-state.ts';
import type { Member } from '../api/generated/member.ts';
import type { Clock } from '../base/clock.ts';
import { alignTimer } from '../base/align-timer.ts';
import { isDeleting } from '../reconcilers/finalizers.ts';
import { isOnline } from '../reconcilers/member/availability.ts';
import { findUnreachableMessage, isUnproven } from '../reconcilers/member/reachable.ts';
import type { RoleHolder } from '../reconcilers/member/role-view.ts';
import { nextRoleChange, type RoleChange } from '../reconcilers/member/roles.ts';
import { createWorkQueue, type WorkResult } from '../runtime/work-queue.ts';
import type { Controller, ControllerTools } from './controller.ts';
import { memberSilenceThresholdMs, type DatabaseControl, type DatabaseNode } from './views/database-view.ts';
import type { ClusterView } from './views/cluster-view.ts';

const key = 'roles';
// Missing heartbeats cause no event, so they are polled. That reads only in-memory state.
const lookEveryMs = 2_000;
// Nodes and roles change only through this member, which is notified. The periodic list catches missed changes.
const listEveryMs = 30_000;
// The deadline is long because a member that becomes a voter first has to catch up with the database.
const callDeadlineMs = 60_000;
// A member that failed to take a role is skipped for this long, so that the next candidate is tried.
const passOverMs = 10_000;

/** Assigns the database roles by the rules of `reconcilers/member/roles.ts`, one change per pass. */
export function createRoleController(
  clusterView: ClusterView,
  database: DatabaseControl,
  tools: ControllerTools,
  isProbeFailing: (member: string) => boolean = () => false,
): Controller {
  const { clock, logger, random } = tools;
  const passedOver = new Map<string, number>();
  const nodeList = createNodeList(clusterView, database, clock);

  async function look(signal: AbortSignal): Promise<WorkResult> {
    const leaving = new Set(database.departures.names);
    const nodes = await nodeList.read(signal);
    // Only a voter has to hand over its role, so any other member may stop without waiting for role changes.
    database.departures.release(new Set(namesWithoutVote(nodes).filter((name) => leaving.has(name))));
    const holders = nodes.map((node) =>
      holderOf(node, clusterView, {
        isPassedOver: isPassedOver(node.name),
        isLeaving: leaving.has(node.name),
        isUnfitToLead: node.role === 'voter' && !database.canTakeOver(node.name),
      }),
    );
    const change = nextRoleChange(holders, clusterView.settings());
    if (change.kind === 'none') {
      database.departures.release(leaving);
      return { recheckMs: alignTimer(clock, lookEveryMs) };
    }
    try {
      await apply(change, signal);
    } finally {
      nodeList.forget();
    }
    return { recheckMs: 0 };
  }

  function isPassedOver(name: string): boolean {
    // Skip a silent member: a call to it would block all other role changes until it times out.
    if (clusterView.database.silenceOf(name).ms > memberSilenceThresholdMs) return true;
    const member = clusterView.informers.members.get(name);
    if (isProbeFailing(name) || (member !== undefined && isUnproven(member))) return true;
    return (passedOver.get(name) ?? -Infinity) > clock.monotonicMs();
  }

  async function apply(change: Exclude<RoleChange, { kind: 'none' }>, signal: AbortSignal): Promise<void> {
    const name = change.kind === 'assign' ? change.member : change.to;
    const news =
      change.kind === 'assign' ? `gets the database role ${change.role}` : 'takes over the leadership';
    try {
      if (change.kind === 'assign') await database.assignRole(name, change.role, signal);
      else await database.transferLeadership(name, signal);
    } catch (error) {
      passedOver.set(name, clock.monotonicMs() + passOverMs);
      throw new Error(`member ${name} ${news}, because ${change.because}`, { cause: error });
    }
    logger.info({ member: name, because: change.because }, `member ${news}`);
    const member = clusterView.informers.members.get(name);
    if (member !== undefined) {
      tools.events.record(member, 'Normal', 'RoleChanged', `${news}, because ${change.because}`);
    }
  }

  const queue = createWorkQueue({
    name: 'database-roles',
    workers: 1,
    deadlineMs: callDeadlineMs,
    backoff: { initialMs: 500, maxMs: 5_000 },
    handle: (_key, signal) => look(signal),
    clock,
    random,
    logger,
  });
  return {
    name: 'database-roles',
    get counts() {
      return queue.counts;
    },
    async run(signal) {
      const recheck = (): void => {
        nodeList.forget();
        // A pass evaluates all members, and in a large cluster many change at once, so those changes share one pass.
        const gatherMs = 10 * Math.floor((clusterView.database.nodes()?.length ?? 0) / 100);
        if (gatherMs === 0) queue.add(key);
        else queue.addAfter(key, gatherMs);
      };
      recheck();
      const wakers = subscribeToReasons(clusterView, database, recheck);
      try {
        await queue.run(signal);
      } finally {
        for (const unsubscribe of wakers) unsubscribe();
      }
    },
  };
}

interface NodeList {
  read(signal: AbortSignal): Promise<readonly DatabaseNode[]>;
  /** Makes the next `read` query the database. */
  forget(): void;
}

/** Caches the node list. Querying the database in every pass would cause much of an idle leader's activity. */
function createNodeList({ database: view }: ClusterView, database: DatabaseControl, clock: Clock): NodeList {
  let listedMs = -Infinity;
  const forget = (): void => {
    listedMs = -Infinity;
  };
  return {
    forget,
    async read(signal) {
      const known = view.nodes();
      if (known !== undefined && clock.monotonicMs() - listedMs < listEveryMs) return known;
      // Set before the query, so that a change during the query invalidates its result.
      listedMs = clock.monotonicMs();
      try {
        const nodes = await database.listNodes(signal);
        view.update(nodes);
        return nodes;
      } catch (error) {
        forget();
        throw error;
      }
    },
  };
}

function namesWithoutVote(nodes: readonly DatabaseNode[]): readonly string[] {
  return nodes.filter(({ role }) => role !== 'voter').map(({ name }) => name);
}

function subscribeToReasons(
  { informers }: ClusterView,
  database: DatabaseControl,
  look: () => void,
): readonly (() => void)[] {
  const unsubscribe = informers.members.subscribe(({ before, after }) => {
    const isWanted = before?.metadata.generation !== after?.metadata.generation;
    if (isWanted || memberStateOf(before ?? {}).state !== memberStateOf(after ?? {}).state) look();
  });
  return [unsubscribe, database.subscribe(look), database.departures.subscribe(look)];
}

/** A node without a Member has just joined or is about to leave, and gets the default settings. */
function holderOf(
  { name, role, isLeader }: DatabaseNode,
  clusterView: ClusterView,
  standing: Pick<RoleHolder, 'isLeaving' | 'isPassedOver' | 'isUnfitToLead'>,
): RoleHolder {
  const member = clusterView.informers.members.get(name);
  const { evacuated, roles, failureDomain } = memberSettings(member?.spec ?? { address: '' });
  const isHeard = isOnlineNow(name, member, clusterView);
  const isUnreachable = isHeard && member !== undefined && findUnreachableMessage(member) !== undefined;
  return {
    name,
    role,
    isLeader,
    isOnline: isHeard && !isUnreachable,
    isUnreachable,
    ...standing,
    isEvacuated: evacuated || (member !== undefined && isDeleting(member.metadata)),
    isControlPlane: roles.includes('control-plane'),
    isWitness: roles.includes('witness'),
    failureDomain,
  };
}

function isOnlineNow(name: string, member: Member | undefined, { database, settings }: ClusterView): boolean {
  const { ms, isHeard } = database.silenceOf(name);
  if (ms >= settings().offlineThresholdSeconds * 1_000) return false;
  return isHeard || (member !== undefined && isOnline(member));
}
