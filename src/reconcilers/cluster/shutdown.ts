import { defaultKillAfterSeconds, findShutdown } from '../../api/cluster/shutdown.ts';
import { withoutWitnesses } from '../../api/cluster/witness.ts';
import { formatTimestamp } from '../../api/formats/timestamp.ts';
import type { Cluster, ClusterStatusShutdown } from '../../api/generated/cluster.ts';
import type { Instance } from '../../api/generated/instance.ts';
import type { Member, MemberStatusShutdown } from '../../api/generated/member.ts';
import type { GetBootSettings } from '../../api/instance/boot-sequence.ts';
import { shouldRun } from '../../api/instance/should-run.ts';
import { keyOf } from '../../api/resource.ts';
import { isDeleting } from '../finalizers.ts';
import { isOnline } from '../member/availability.ts';

type Shutdown = ClusterStatusShutdown;

export interface ShutdownFacts {
  readonly members: readonly Member[];
  readonly instances: readonly Instance[];
  readonly bootOf: GetBootSettings;
  /** Returns why no standby copy of the instance can be made now. */
  readonly findCopyProblem: (instance: Instance) => string | undefined;
  /** The `spec.shutdown` request that was already stored when the cluster started after all hosts were off. */
  readonly outdatedRequest: string | undefined;
  readonly nowMs: number;
}

export interface ShutdownPlan {
  readonly status: Shutdown | undefined;
  readonly hold: readonly Instance[];
  /** The instances that may start again, in boot order. */
  readonly release: readonly Instance[];
}

interface HostStep {
  readonly done: MemberStatusShutdown['state'];
  readonly next: Shutdown['state'];
  readonly action: string;
}

const hostSteps = {
  ClosingPools: { done: 'PoolsClosed', next: 'StoppingCeph', action: 'close its shared pools' },
  StoppingCeph: { done: 'CephStopped', next: 'Down', action: 'stop its storage daemons' },
} as const satisfies Record<string, HostStep>;

/** The timeout of a step exceeds a host's own timeouts, so that Ceph is not stopped while a VM is still saving its memory. */
const hostStepMs = 15 * 60_000;
const maxProblems = 100;

/** Decides the next step of `spec.shutdown`. A new state is stored before it is acted on. */
export function planShutdown(cluster: Cluster, facts: ShutdownFacts): ShutdownPlan {
  const { request, killAfterSeconds = defaultKillAfterSeconds } = cluster.spec?.shutdown ?? {};
  const stored = cluster.status?.shutdown;
  const current = findShutdown(cluster);
  const since = formatTimestamp(facts.nowMs);
  const only = (status: Shutdown): ShutdownPlan => ({ status, hold: [], release: [] });
  if (request !== undefined && request !== stored?.request) {
    // A new request during a shutdown only renames it. The hosts keep following it, so no instance starts in between.
    if (current !== undefined) return only({ ...current, request });
    // Leave out witnesses, and offline and evacuated members, which may be rebooting for another reason.
    const members = withoutWitnesses(facts.members)
      .filter((member) => isOnline(member) && member.spec.evacuated !== true)
      .map(({ metadata }) => metadata.name);
    return only({ request, members, state: 'StoppingInstances', since, message: 'stopping the instances' });
  }
  if (current === undefined) return { status: stored, hold: [], release: listHeld(facts) };
  const message = request === undefined ? 'it was cancelled' : findReturn(current, facts);
  if (message !== undefined) return only({ ...current, state: 'Ended', since, message });
  const elapsedMs = facts.nowMs - Date.parse(current.since);
  if (current.state === 'StoppingInstances')
    return stopInstances(current, elapsedMs / (killAfterSeconds * 1_000), facts);
  const step = current.state === 'Down' || current.state === 'Ended' ? undefined : hostSteps[current.state];
  return {
    status:
      step === undefined
        ? withoutReturned(current, facts)
        : awaitHosts(current, step, elapsedMs >= hostStepMs, facts),
    hold: facts.instances.filter(needsHold),
    release: [],
  };
}

function findReturn(current: Shutdown, { members, outdatedRequest }: ShutdownFacts): string | undefined {
  if (current.request === outdatedRequest) return 'the cluster has started again';
  const back = members.find(
    ({ metadata, status }) =>
      status?.restartedDuring === current.request && current.members?.includes(metadata.name) === true,
  );
  return back && `member ${back.metadata.name} has started again`;
}

function listHeld({ instances, bootOf }: ShutdownFacts): readonly Instance[] {
  return instances
    .filter(({ status }) => status?.heldForShutdown === true)
    .map((instance) => ({ instance, priority: bootOf(instance).priority }))
    .toSorted((a, b) => b.priority - a.priority)
    .map(({ instance }) => instance);
}

function needsHold(instance: Instance): boolean {
  const { heldForShutdown, member, pid } = instance.status ?? {};
  return heldForShutdown !== true && member !== undefined && (pid !== undefined || shouldRun(instance));
}

/** Each namespace stops in its own order, so that no tenant uses up another's time. `elapsed` is a fraction of the timeout. */
function stopInstances(current: Shutdown, elapsed: number, facts: ShutdownFacts): ShutdownPlan {
  const { bootOf, instances, members } = facts;
  const online = new Set(members.filter(isOnline).map(({ metadata }) => metadata.name));
  const running = instances.filter(
    ({ status }) => status?.pid !== undefined && online.has(status.member ?? ''),
  );
  const waiting = new Set<Instance>();
  for (const own of elapsed < 0.5
    ? Map.groupBy(running, ({ metadata }) => metadata.namespace).values()
    : []) {
    const turns = [...Map.groupBy(own, (instance) => bootOf(instance).priority)].toSorted(
      ([a], [b]) => a - b,
    );
    for (const instance of turns.slice(1).flatMap(([, later]) => later)) waiting.add(instance);
  }
  const hold = instances.filter((instance) => needsHold(instance) && !waiting.has(instance));
  const first = running.find((instance) => !waiting.has(instance));
  if (first !== undefined && elapsed < 1) {
    const message = `waiting for ${keyOf(first)} to stop; running instances: ${running.length}`;
    return { status: { ...current, message }, hold, release: [] };
  }
  if (hold.length > 0 && elapsed < 1) return { status: current, hold, release: [] };
  const stale = instances.filter(
    (instance) => lacksLastCopy(instance, current) && online.has(instance.status?.member ?? ''),
  );
  const copying =
    elapsed < 1 ? stale.find((instance) => facts.findCopyProblem(instance) === undefined) : undefined;
  if (copying !== undefined)
    return {
      status: { ...current, message: `waiting for the last standby copy of ${keyOf(copying)}` },
      hold,
      release: [],
    };
  const problems = [
    ...running.map((instance) => `${keyOf(instance)} did not stop in time, and is killed`),
    ...stale.map(
      (instance) =>
        `the standby copy of ${keyOf(instance)} lacks its last writes: ${facts.findCopyProblem(instance) ?? 'it was not made in time'}`,
    ),
  ];
  return { status: enter(current, 'ClosingPools', problems, facts), hold, release: [] };
}

function lacksLastCopy({ metadata, spec, status }: Instance, { request }: Shutdown): boolean {
  const wantsCopy = spec.standby !== undefined && status?.standby !== undefined && !isDeleting(metadata);
  return wantsCopy && status.standby?.copy?.shutdown !== request;
}

function awaitHosts(current: Shutdown, step: HostStep, isLate: boolean, facts: ShutdownFacts): Shutdown {
  const reportOf = ({ status }: Member): MemberStatusShutdown | undefined =>
    status?.shutdown?.request === current.request && status.shutdown.state === step.done
      ? status.shutdown
      : undefined;
  const hosts = withoutWitnesses(facts.members);
  const busy = hosts.find((member) => isOnline(member) && reportOf(member) === undefined);
  if (busy !== undefined && !isLate)
    return { ...current, message: `waiting for member ${busy.metadata.name} to ${step.action}` };
  const offline = hosts
    .filter((member) => reportOf(member) === undefined && member.status?.id !== undefined)
    .filter((member) => !isOnline(member) && member.spec.evacuated !== true)
    .map(({ metadata }) => metadata.name);
  const problems = hosts.flatMap((member) => {
    const { name } = member.metadata;
    const report = reportOf(member);
    if (report?.failed === true) return `member ${name} failed to ${step.action}: see its log`;
    if (report !== undefined || member.status?.id === undefined) return [];
    if (isOnline(member)) return `member ${name} did not ${step.action} in time`;
    return offline.includes(name) ? describeOffline(name) : [];
  });
  for (const link of facts.members.flatMap((member) => reportOf(member)?.armedLinks ?? []))
    problems.push(
      `cluster ${link} has not confirmed the shutdown, and may take over; remove spec.failover from its link`,
    );
  // Drop members that went offline, so that their return does not end the shutdown while the hosts are being powered off.
  const members = current.members?.filter((name) => !offline.includes(name));
  return enter({ ...current, members }, step.next, problems, facts);
}

function describeOffline(member: string): string {
  return `member ${member} is offline, so its instances may still run`;
}

/** Removes the reported problem of each member that has caught up with the shutdown since. */
function withoutReturned(current: Shutdown, { members }: ShutdownFacts): Shutdown {
  const solved = members
    .filter(
      ({ status }) =>
        status?.shutdown?.request === current.request && status.shutdown.state === 'CephStopped',
    )
    .map(({ metadata }) => describeOffline(metadata.name));
  const problems = current.problems?.filter((problem) => !solved.includes(problem));
  return { ...current, problems: problems?.length === 0 ? undefined : problems };
}

function enter(
  current: Shutdown,
  state: Shutdown['state'],
  found: readonly string[],
  { nowMs }: ShutdownFacts,
): Shutdown {
  const problems = [...new Set([...(current.problems ?? []), ...found])].slice(0, maxProblems);
  return {
    ...current,
    state,
    since: formatTimestamp(nowMs),
    message: state === 'Down' ? 'the hosts may be powered off' : 'waiting for the members',
    ...(problems.length > 0 && { problems }),
  };
}
