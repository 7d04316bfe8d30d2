import { mkdir, readFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { Peer } from '../../consensus/membership/membership.ts';
import type { Clock } from '../../base/clock.ts';
import { asObject, parseJson } from '../../base/json-object.ts';
import type { DataDir } from '../files/data-dir.ts';
import type { MemberIdentity } from '../files/member-identity.ts';
import { replaceFile } from '../../base/replace-file.ts';
import { type ClockRecord, estimateTimeAtStartup } from './evaluate-clock.ts';
import { MemberClock } from './member-clock.ts';

/** What a member compares its host's clock with. The simulation in `test/histories` replaces them. */
export interface ClockReferences {
  /** Returns the clock of another member's host, or undefined if it does not respond. */
  readonly askPeer: (
    peer: Peer,
    identity: MemberIdentity,
    signal: AbortSignal,
  ) => Promise<number | undefined>;
  /** Whether a time service has synchronized the host's clock. */
  readonly isSynchronized: () => Promise<boolean>;
  readonly readBoot: () => Promise<Omit<ClockRecord, 'timeMs'>>;
}

/** It is among the host agent's records, which every release removes in a reset. */
export function clockFileOf({ root }: DataDir): string {
  return join(root, 'records', 'clock.json');
}

export async function openMemberClock(
  dataDir: DataDir,
  host: Clock,
  { readBoot }: ClockReferences,
): Promise<MemberClock> {
  const { timeMs, bootId, uptimeMs } = asObject(
    parseJson(await readFile(clockFileOf(dataDir), 'utf8').catch(() => '')),
  );
  const isValid = typeof timeMs === 'number' && typeof bootId === 'string' && typeof uptimeMs === 'number';
  return new MemberClock(
    host,
    estimateTimeAtStartup(isValid ? { timeMs, bootId, uptimeMs } : undefined, {
      ...(await readBoot()),
      timeMs: host.now(),
    }),
  );
}

export async function recordTime(
  dataDir: DataDir,
  clock: MemberClock,
  { readBoot }: ClockReferences,
): Promise<void> {
  const record: ClockRecord = { ...(await readBoot()), timeMs: clock.expectedNow() ?? clock.now() };
  await mkdir(dirname(clockFileOf(dataDir)), { recursive: true, mode: 0o700 });
  await replaceFile(clockFileOf(dataDir), JSON.stringify(record), 0o600);
}
