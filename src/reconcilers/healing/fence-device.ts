import { findCondition } from '../../api/conditions.ts';
import type { ClusterLink } from '../../api/generated/cluster-link.ts';
import type { FenceDevice } from '../../api/generated/fence-device.ts';
import type { Member } from '../../api/generated/member.ts';
import { describeError } from '../../base/describe-error.ts';
import type { Draft } from '../draft.ts';
import { blocked, type Outcome, type Step } from '../step.ts';

export interface TestFenceDeviceDeps {
  readonly getMember: (name: string) => Member | undefined;
  readonly getLink: (name: string) => ClusterLink | undefined;
  readonly listDevices: () => readonly FenceDevice[];
  /** Whether the leader has heard from the member in the last few seconds. */
  readonly isAlive: (member: string) => boolean;
  /** Resolves when every link has probed its members after this call. */
  readonly awaitProbes: (signal: AbortSignal) => Promise<void>;
  readonly readPower: (device: FenceDevice, signal: AbortSignal) => Promise<'off' | 'on'>;
}

const recheckMs = 30_000;
const good: Outcome = {
  kind: 'settled',
  reason: 'Confirmed',
  message: 'reports the correct power state of its member',
};

/** Tests a device while its member is online, so that a wrong password or a dead controller is found before a failure. */
export const testFenceDeviceStep: Step<Draft<FenceDevice>, TestFenceDeviceDeps> = {
  condition: 'Ready',
  async run(device, deps, signal) {
    const { getLink, readPower } = deps;
    const { remote, member = remote?.member ?? '' } = device.spec;
    const isAlive = (): boolean =>
      remote === undefined
        ? deps.isAlive(member)
        : listActiveLinkMembers(getLink(remote.cluster)).includes(member);
    const missing = findMisconfigured(device, deps);
    if (missing !== undefined) return missing;
    const untried = isConfirmed(device)
      ? good
      : (findUnknownMember(device, deps) ??
        wait('MemberOffline', `it will be tested when member ${member} is online`));
    if (!isAlive()) return untried;
    const outcome = await readPower(device, signal).then(
      (power) =>
        power === 'on'
          ? good
          : wait('WrongHost', `reports that member ${member} is off, but the member is online`),
      (error: unknown) => wait('AgentFailed', describeError(error)),
    );
    // The member may have failed during the test. The device must then stay confirmed, because it is about to be needed.
    if (remote !== undefined && outcome !== good && isConfirmed(device)) await deps.awaitProbes(signal);
    return isAlive() ? outcome : untried;
  },
};

function findMissing(
  { spec: { member = '', remote } }: FenceDevice,
  deps: TestFenceDeviceDeps,
): Outcome | undefined {
  if (remote === undefined)
    return deps.getMember(member)
      ? undefined
      : blocked('MemberNotFound', `member "${member}" does not exist`, true);
  return deps.getLink(remote.cluster)
    ? undefined
    : blocked('LinkNotFound', `link "${remote.cluster}" does not exist`, true);
}

function findMisconfigured(device: FenceDevice, deps: TestFenceDeviceDeps): Outcome | undefined {
  const problem = device.spec.group === undefined ? undefined : findGroupProblem(device, deps.listDevices());
  return findMissing(device, deps) ?? (problem === undefined ? undefined : wait('GroupIncomplete', problem));
}

/**
 * A device that is alone in its group switches only part of the host's power, because the group's other devices are
 * missing or misspelled.
 */
export function findGroupProblem(
  { metadata, spec }: FenceDevice,
  devices: readonly FenceDevice[],
): string | undefined {
  const isPartner = ({ metadata: { name }, spec: other }: FenceDevice): boolean =>
    name !== metadata.name &&
    other.group === spec.group &&
    other.member === spec.member &&
    other.remote?.cluster === spec.remote?.cluster &&
    other.remote?.member === spec.remote?.member;
  if (spec.group === undefined || devices.some(isPartner)) return undefined;
  return `no other device of its member is in group ${spec.group}; add one, or remove spec.group`;
}

/**
 * Reports an unknown remote member only while all members of the other cluster respond, since only then are all names known.
 */
function findUnknownMember(
  { spec: { remote } }: FenceDevice,
  { getLink }: TestFenceDeviceDeps,
): Outcome | undefined {
  if (remote === undefined) return undefined;
  const link = getLink(remote.cluster);
  const names = listActiveLinkMembers(link);
  if (names.length === 0 || names.length !== link?.status?.members?.length || names.includes(remote.member))
    return undefined;
  return wait(
    'MemberNotFound',
    `cluster ${remote.cluster} has no member ${remote.member}; it has ${names.slice(0, 10).join(', ')}`,
  );
}

export function listActiveLinkMembers(link: ClusterLink | undefined): readonly string[] {
  return (link?.status?.members ?? []).flatMap(({ name, state }) => (state === 'Active' ? (name ?? []) : []));
}

/** Whether the device has been confirmed with its current spec. */
export function isConfirmed({ metadata, status }: FenceDevice): boolean {
  const ready = findCondition(status, 'Ready');
  return ready?.status === 'True' && ready.observedGeneration === metadata.generation;
}

function wait(reason: string, message: string): Outcome {
  return { kind: 'waiting', reason, message, recheckMs };
}
