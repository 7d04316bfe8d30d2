import { isDeepStrictEqual } from 'node:util';
import type { FeatureLevels } from '../../api/cluster/feature-level.ts';
import { simulatedCondition } from '../../api/cluster/simulated.ts';
import { buildFeatureLevelsStatus } from '../../api/cluster/upgrade-hold.ts';
import { isWitness } from '../../api/cluster/witness.ts';
import type { Cluster } from '../../api/generated/cluster.ts';
import type { Member } from '../../api/generated/member.ts';
import { findCondition, type ConditionText } from '../../api/conditions.ts';
import { members as resource } from '../../api/generated/resources.ts';
import { straysCondition } from '../../api/healing/strays.ts';
import { checkHostSettings, type HostSettings } from '../../base/host-checks/check-host-settings.ts';
import { hostCheckTypes } from '../../base/host-checks/host-check.ts';
import { isIsolated } from '../../base/isolation.ts';
import type { Informer, InformerChange } from '../../runtime/informer.ts';
import { commitDraft, setAgentCondition, type AgentTools, type Reconcile } from '../shared/agent-tools.ts';
import type { StrayItems } from '../trash/stray-items.ts';
import type { StrayVolumes } from '../volume/stray-volumes.ts';
import type { StrayList } from '../instance/strays/stray-list.ts';
import { diskCondition, diskConditions, type DatabaseDisk } from '../member/database-disk.ts';
import { listStrays, maxStrays, describeStrays, mergeStrays } from '../shared/describe-strays.ts';
import type { HostFacts } from '../member/host-facts.ts';

export interface MemberAgentDeps extends AgentTools {
  readonly members: Informer<Member>;
  /** The version of musterd. */
  readonly version: string;
  readonly featureLevels: FeatureLevels;
  readonly readCluster: () => Cluster | undefined;
  readonly databaseDisk?: DatabaseDisk;
  /** Applies the instances' combined limits, and returns those that it could not apply. */
  readonly limitInstances: () => Promise<readonly string[]>;
  readonly strays: Pick<StrayList, 'isComplete' | 'list'>;
  readonly strayVolumes: Pick<StrayVolumes, 'list'>;
  readonly strayItems?: Pick<StrayItems, 'list'>;
  readonly readFacts: (signal: AbortSignal) => Promise<HostFacts>;
  readonly readSettings?: ((signal: AbortSignal) => Promise<HostSettings>) | undefined;
}

const resyncMs = 60_000;
const boundCondition = 'InstancesBounded';
const simulated: ConditionText = {
  status: 'True',
  reason: 'Simulated',
  message: 'instances, disks and networks are simulated, and no server that an object names is contacted',
};

/** Reports this host's facts in the status of its own Member. */
export function createMemberAgent(deps: MemberAgentDeps): Reconcile {
  const { members, memberName, readFacts, version, featureLevels, databaseDisk } = deps;
  return async (name, signal) => {
    if (name !== memberName) return undefined;
    const stored = members.get(name);
    if (stored === undefined || stored.metadata.deletionTimestamp !== undefined) return undefined;
    const draft = structuredClone(stored);
    draft.status = {
      ...draft.status,
      ...(await readFacts(signal)),
      version,
      featureLevels: buildFeatureLevelsStatus(
        featureLevels,
        stored.status?.featureLevels,
        deps.readCluster(),
        deps.clock.now(),
      ),
    };
    const bound = describeBound(await deps.limitInstances());
    setAgentCondition(draft, draft.status, boundCondition, bound, deps.clock.now());
    if (isIsolated()) setAgentCondition(draft, draft.status, simulatedCondition, simulated, deps.clock.now());
    const settings = await deps.readSettings?.(signal);
    signal.throwIfAborted(); // an aborted modprobe looks like a missing module
    if (settings !== undefined) reportHostChecks(draft, settings, deps.clock.now());
    const told = [
      ...(databaseDisk === undefined
        ? []
        : [describeNews(deps, stored, draft, diskCondition, diskConditions[databaseDisk.level()])]),
      await reportStrays(deps, stored, draft),
    ];
    await commitDraft(deps, resource, stored, draft, signal);
    for (const report of told) report();
    return { recheckMs: resyncMs };
  };
}

/** Ignores changes of `instanceCount`, which the controllers write after each launch. */
export function changeAffectsHost({ before, after }: InformerChange<Member>): boolean {
  const uncounted = (member: Member | undefined) =>
    member && [
      { ...member.metadata, resourceVersion: '' },
      { ...member.status, instanceCount: 0 },
    ];
  return !isDeepStrictEqual(uncounted(before), uncounted(after));
}

/** Reports whether the instances' combined limits protect the host. `problems` come from the driver. */
function describeBound(problems: readonly string[]): ConditionText {
  if (problems.length === 0) return { status: 'True', reason: 'Limited', message: '' };
  const message = `instances could use up resources that the host needs: ${problems.join('; ')}`;
  return { status: 'False', reason: 'NotLimited', message };
}

function reportHostChecks(draft: Member, settings: HostSettings, nowMs: number): void {
  const status = (draft.status ??= {});
  // The checks are about instances, which a witness does not run.
  const checks = isWitness(draft) ? [] : checkHostSettings(settings, status.instanceCount ?? 0);
  const obsolete: readonly string[] = hostCheckTypes.filter((type) =>
    checks.every((check) => check.type !== type),
  );
  status.conditions = status.conditions?.filter(({ type }) => !obsolete.includes(type));
  for (const { type, isMet, reason, message } of checks)
    setAgentCondition(draft, status, type, { status: isMet ? 'True' : 'False', reason, message }, nowMs);
}

async function reportStrays(
  { strays, strayVolumes, ...deps }: MemberAgentDeps,
  stored: Member,
  draft: Member,
): Promise<() => void> {
  // Read before the trash, so that a stray that goes there meanwhile is in one of the two.
  const outside = { instances: strays.list(), volumes: strayVolumes.list(), isComplete: strays.isComplete() };
  const inTrash = await deps.strayItems?.list();
  const found = mergeStrays(outside.instances, inTrash?.instances);
  const status = (draft.status ??= {});
  status.strays = found.length === 0 ? undefined : listStrays(found);
  const volumes = mergeStrays(outside.volumes, inTrash?.volumes);
  status.strayVolumes = volumes.length === 0 ? undefined : volumes.slice(0, maxStrays);
  const conditionText = describeStrays(
    [...found, ...volumes],
    stored,
    outside.isComplete && found.length <= maxStrays,
  );
  return conditionText === undefined
    ? () => undefined
    : describeNews(deps, stored, draft, straysCondition, conditionText);
}

/** Sets a condition in the draft. Returns a function to call after the write, which records an Event if the reason changed. */
function describeNews(
  { clock, events }: Pick<MemberAgentDeps, 'clock' | 'events'>,
  stored: Member,
  draft: Member,
  type: string,
  conditionText: ConditionText,
): () => void {
  setAgentCondition(draft, (draft.status ??= {}), type, conditionText, clock.now());
  const before = findCondition(stored.status, type);
  return () => {
    if (before?.reason === conditionText.reason || (before === undefined && conditionText.status === 'False'))
      return;
    events.record(
      stored,
      conditionText.status === 'True' ? 'Warning' : 'Normal',
      conditionText.reason,
      conditionText.message,
    );
  };
}
