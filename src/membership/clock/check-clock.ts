import { existsSync } from 'node:fs';
import { type ConditionText, clockCondition, findCondition, setCondition } from '../../api/conditions.ts';
import { formatAge } from '../../api/formats/human-age.ts';
import type { Peer } from '../../consensus/membership/membership.ts';
import { describeError } from '../../base/describe-error.ts';
import { isAborted } from '../../runtime/backoff.ts';
import type { ClusterApi } from '../../runtime/cluster-api.ts';
import { createChangeWaiter } from '../../runtime/create-change-waiter.ts';
import type { EventRecorder } from '../../runtime/record-event.ts';
import { editOwnStatus } from '../edit-own-status.ts';
import type { OwnMember } from '../files/member-identity.ts';
import { type ClockReferences, clockFileOf, recordTime } from './clock-references.ts';
import { findMajorityOffset, toleranceMs } from './evaluate-clock.ts';
import type { MemberClock } from './member-clock.ts';

export interface CheckClockDeps extends OwnMember {
  readonly clock: MemberClock;
  readonly clockReferences: ClockReferences;
  readonly listPeers: () => readonly Peer[];
}

interface ReportDeps extends CheckClockDeps {
  /** Authenticates as a controller. */
  readonly clusterApi: ClusterApi;
  readonly events: Pick<EventRecorder, 'record'>;
}

const askedMax = 6;
const trustedMs = 300_000;
const doubtedMs = 10_000;
const retryMs = 1_000;

/** Compares the host's clock with the other members', reports the result, and records the time for the next start. */
export async function watchClock(deps: ReportDeps, signal: AbortSignal): Promise<void> {
  const { clock, dataDir, logger, clockReferences } = deps;
  using changes = createChangeWaiter([clock], clock);
  const file = { isWritten: existsSync(clockFileOf(dataDir)) };
  while (!isAborted(signal)) {
    if (file.isWritten && !existsSync(clockFileOf(dataDir)) && clock.read().trust === 'unconfirmed')
      clock.confirm(clock.host.now(), clock.monotonicMs());
    const conditionText = await checkClock(deps, signal);
    const [written, reported] = await Promise.allSettled([
      recordTime(dataDir, clock, clockReferences),
      report(deps, conditionText, signal),
    ]);
    if (written.status === 'fulfilled') file.isWritten = true;
    else logger.debug({ cause: describeError(written.reason) }, 'cannot record the time');
    const waitMs = conditionText.status === 'True' ? trustedMs : doubtedMs;
    await changes.wait(reported.status === 'fulfilled' && reported.value ? waitMs : retryMs, signal);
  }
}

/** Decides which time the member uses, and returns its condition. */
export async function checkClock(deps: CheckClockDeps, signal: AbortSignal): Promise<ConditionText> {
  const { clock, config, dataDir, identity, random, clockReferences } = deps;
  const hostMs = clock.host.now();
  const startMs = clock.monotonicMs();
  const others = deps
    .listPeers()
    .filter(({ id, publicKeySha256 }) => id !== config.id && publicKeySha256 !== identity.publicKeySha256);
  const first = Math.floor(random() * others.length);
  const asked = [...others.slice(first), ...others.slice(0, first)].slice(0, askedMax);
  const answers = await Promise.all(
    asked.map(async (peer) => {
      const timeMs = await clockReferences.askPeer(peer, identity, signal);
      return timeMs === undefined ? [] : [timeMs - hostMs - (clock.monotonicMs() - startMs)];
    }),
  );
  const offsetMs = findMajorityOffset(answers.flat());
  if (offsetMs !== undefined) clock.confirm(hostMs + offsetMs, startMs);
  else if (clock.read().trust !== 'trusted' && (await clockReferences.isSynchronized()))
    clock.confirm(hostMs, startMs);
  else clock.leaveUnconfirmed();
  const isDisputed = offsetMs === undefined && answers.flat().some((one) => Math.abs(one) > toleranceMs);
  return describeClock(clock, isDisputed, clockFileOf(dataDir));
}

function describeClock(clock: MemberClock, isDisputed: boolean, file: string): ConditionText {
  const { skewMs, trust } = clock.read();
  const skew = `its host's clock is ${formatAge(Math.abs(skewMs) / 1_000)} ${skewMs > 0 ? 'ahead of' : 'behind'}`;
  const remedy = 'run a time service (chrony, systemd-timesyncd)';
  if (trust === 'outvoted')
    return {
      status: 'False',
      reason: 'ClockSkewed',
      message: `${skew} the other members', whose time it uses instead; ${remedy}`,
    };
  if (trust !== 'trusted')
    return {
      status: 'False',
      reason: 'ClockJumped',
      message: `${skew} the time that it can account for, so it erases and signs by the earlier of the two; ${remedy}, or delete ${file} if the clock is right`,
    };
  return isDisputed
    ? {
        status: 'Unknown',
        reason: 'NoMajority',
        message: `the members' clocks differ, and no majority agrees; ${remedy}`,
      }
    : { status: 'True', reason: 'ClockTrusted', message: '' };
}

async function report(
  { clock, clusterApi, config, events }: ReportDeps,
  conditionText: ConditionText,
  signal: AbortSignal,
): Promise<boolean> {
  const member = await editOwnStatus(
    clusterApi,
    { name: config.name, fieldManager: 'muster-clock' },
    (status) => void setCondition(status, { type: clockCondition, ...conditionText }, clock.now()),
    signal,
  );
  if (member === undefined) return false;
  if (
    conditionText.status !== 'True' &&
    findCondition(member.status, clockCondition)?.reason !== conditionText.reason
  )
    events.record(member, 'Warning', conditionText.reason, conditionText.message);
  return true;
}
