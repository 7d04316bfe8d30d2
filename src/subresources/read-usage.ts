import type { KubernetesObject } from '../api/meta.ts';
import type { Instance } from '../api/generated/instance.ts';
import { members } from '../api/generated/resources.ts';
import type { ReadUsage, Usage } from '../apiserver/verbs/measure-objects.ts';
import type { Clock } from '../base/clock.ts';
import { createDeadline } from '../base/deadline.ts';
import { describeError } from '../base/describe-error.ts';
import { inStep } from '../base/in-step.ts';
import type { Logger } from '../base/logger.ts';
import { orAborted } from '../base/or-aborted.ts';
import type { InstanceDriver } from '../hostagent/instance/driver.ts';
import { sampleEveryMs, UsageHistory } from '../hostagent/instance/usage-history.ts';
import { type HostUsage, UsageMeter } from '../hostagent/instance/usage-meter.ts';
import { pause } from '../runtime/backoff.ts';
import { createAskMember } from './ask-member.ts';
import type { Surroundings } from './forward-request.ts';

export interface UsageDeps {
  readonly memberName: string;
  readonly clock: Clock;
  /** Absent as long as the host agent has not begun. */
  readonly find: () => (Surroundings & { readonly driver: InstanceDriver }) | undefined;
}

/** What hosts and their instances use, looked at when somebody asks. */
export interface UsageReader {
  /** Of this host. */
  readonly readOwn: () => Promise<HostUsage | undefined>;
  /** Of any member. */
  readonly read: ReadUsage;
  /** Of this host; `keepHistory` fills it. */
  readonly history: UsageHistory;
}

/** Asks each member once, all at the same time; of one that does not answer nothing is known. */
export function createUsageReader({ memberName, clock, find }: UsageDeps): UsageReader {
  const held: { meter?: UsageMeter } = {};
  const readOwn = async (): Promise<HostUsage | undefined> => {
    const driver = find()?.driver;
    if (driver !== undefined) held.meter ??= new UsageMeter(clock, driver);
    return held.meter?.read();
  };
  const askMember = createAskMember({ clock, find });
  const ask = async (member: string, signal: AbortSignal): Promise<HostUsage | undefined> => {
    if (member === memberName) return readOwn();
    const path = `/apis/${members.apiVersion}/${members.plural}/${member}/state`;
    return (await askMember(member, path, signal)) as HostUsage; // what its `readOwn` has answered
  };
  const read: ReadUsage = async (objects, signal) => {
    const names = new Set(objects.map(memberOf).filter((name) => name !== undefined));
    const answers = await Promise.all(
      [...names].map(async (name) => [name, await ask(name, signal).catch(() => undefined)] as const),
    );
    const usages = new Map(answers);
    return new Map(
      objects.flatMap((object) => {
        const { uid = '' } = object.metadata;
        const usage = chooseUsage(object, usages.get(memberOf(object) ?? ''));
        return usage === undefined ? [] : [[uid, usage] as const];
      }),
    );
  };
  return { readOwn, read, history: new UsageHistory() };
}

/** Takes a sample every minute until the signal aborts. A look that fails leaves a gap. */
export async function keepHistory(
  { readOwn, history }: UsageReader,
  { clock, logger }: { readonly clock: Clock; readonly logger: Logger },
  signal: AbortSignal,
): Promise<void> {
  while (await pause(clock, inStep(clock, sampleEveryMs), signal)) {
    try {
      using deadline = createDeadline(clock, sampleEveryMs, 'measuring the instances', signal);
      const usage = await orAborted(readOwn(), deadline.signal);
      if (usage !== undefined) history.add(usage);
    } catch (error) {
      if (!signal.aborted) logger.warn({ error: describeError(error) }, 'no sample of what is used');
    }
  }
}

function memberOf(object: KubernetesObject): string | undefined {
  return object.kind === members.kind ? object.metadata.name : (object as Instance).status?.member;
}

function chooseUsage({ kind, metadata }: KubernetesObject, usage: HostUsage | undefined): Usage | undefined {
  const load = kind === members.kind ? usage?.host : usage?.instances[metadata.uid ?? ''];
  return usage === undefined || load === undefined
    ? undefined
    : { atMs: usage.atMs, windowMs: usage.windowMs, cpuCount: load.cpuCount, memoryBytes: load.memoryBytes };
}
