import { isTrue } from '../conditions.ts';
import { isMemberIn } from '../cluster/member-state.ts';
import { instanceProfiles, memberSettings } from '../defaults.ts';
import type { Instance, InstanceSpec, InstanceStatusEvacuation } from '../generated/instance.ts';
import type { Member } from '../generated/member.ts';
import type { Profile } from '../generated/profile.ts';

export type EvacuationMode = NonNullable<InstanceSpec['evacuation']>;

/** The condition reason of an instance that its member keeps stopped during an evacuation. */
export const evacuatedReason = 'Evacuated';

export function evacuationMode(
  { spec }: Instance,
  getProfile: (name: string) => Profile | undefined,
): EvacuationMode {
  const inherited = instanceProfiles(spec).map((name) => getProfile(name)?.spec.evacuation);
  return spec.evacuation ?? inherited.findLast((mode) => mode !== undefined) ?? 'auto';
}

/** Returns the evacuation's record for the instance on its current member. */
export function readEvacuationRecord({
  status,
}: Pick<Instance, 'status'>): Pick<InstanceStatusEvacuation, 'attempts' | 'hold' | 'message'> {
  const { evacuation, epoch } = status ?? {};
  return evacuation !== undefined && evacuation.epoch === epoch ? evacuation : {};
}

/** Whether an evacuation, or a shutdown of the cluster, requires the instance's member to keep it stopped. */
export function mustStayStopped(instance: Pick<Instance, 'status'>): boolean {
  return isHeldForEvacuation(instance) || instance.status?.heldForShutdown === true;
}

export function isHeldForEvacuation(instance: Pick<Instance, 'status'>): boolean {
  return readEvacuationRecord(instance).hold !== undefined;
}

/** Whether the instance keeps its memory when it is stopped. */
export function isStopStateful(instance: Instance): boolean {
  const { spec, status } = instance;
  // `statefulStop` stays set after a start. An overwrite needs a shutdown, so that its safety snapshot is consistent.
  const isOverwritten = status?.claim?.action === 'Overwrite' && spec.running !== false;
  return (spec.statefulStop === true && !isOverwritten) || readEvacuationRecord(instance).hold === 'Save';
}

/**
 * Whether an evacuation holds the instance stopped, and it is no longer running. This stays true when its member is
 * switched off.
 */
export function isStoppedByEvacuation(instance: Instance): boolean {
  const { pid, state } = instance.status ?? {};
  return isHeldForEvacuation(instance) && pid === undefined && state !== 'Starting' && state !== 'Stopping';
}

/** Whether the member is excluded from automatic placement. */
export function isCordoned({ spec }: Member): boolean {
  const { scheduling, evacuated } = memberSettings(spec);
  return scheduling === 'manual' || evacuated;
}

export interface QuorumVerdict {
  readonly problem?: string;
  /** The members whose votes are needed to keep the quorum. */
  readonly reliesOn: readonly string[];
}

/** With at least this many members in the role `control-plane`, only they get database roles. */
export const controlPlaneMin = 3;

/**
 * Checks whether the database keeps its quorum if the member is powered off. Evacuated members hand over their votes, but
 * offline voters keep theirs, so the remaining members that can vote must outnumber the offline voters.
 */
export function evaluateQuorum(name: string, members: readonly Member[]): QuorumVerdict {
  const isOnline = (one: Member): boolean => isTrue(one.status, 'Online') && !isMemberIn(one, 'Unreachable');
  const isVoter = ({ status }: Member): boolean => status?.databaseRole === 'voter';
  const isControlPlane = ({ spec }: Member): boolean => memberSettings(spec).roles.includes('control-plane');
  const mayAllVote = members.filter(isControlPlane).length < controlPlaneMin;
  const able = members
    .filter(
      (one) => isOnline(one) && one.spec.evacuated !== true && one.metadata.deletionTimestamp === undefined,
    )
    .filter((one) => mayAllVote || isVoter(one) || isControlPlane(one))
    .map(({ metadata }) => metadata.name);
  if (!able.includes(name)) return { reliesOn: [] };
  const staying = able.filter((other) => other !== name);
  const lost = members.filter((one) => isVoter(one) && !isOnline(one)).map(({ metadata }) => metadata.name);
  if (staying.length > lost.length) return { reliesOn: staying.slice(0, lost.length + 1) };
  const why =
    lost.length === 0 ? 'no other member can become a voter' : `voters are offline (${lost.join(', ')})`;
  return { problem: `the database has no quorum without ${name}: ${why}`, reliesOn: [] };
}
