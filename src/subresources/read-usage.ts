import type { KubernetesObject } from '../api/meta.ts';
import type { Instance } from '../api/generated/instance.ts';
import { members } from '../api/generated/resources.ts';
import type { MemberSamples, UsageSample } from '../api/cluster/usage-sample.ts';
import type { ReadSamples } from '../apiserver/queries/usages.ts';
import type { ReadUsage, Usage } from '../apiserver/verbs/read/serve-resource-metrics.ts';
import type { Clock } from '../base/clock.ts';
import { createDeadline } from '../base/deadline.ts';
import { describeError } from '../base/describe-error.ts';
import { alignTimer } from '../base/align-timer.ts';
import type { Logger } from '../base/logger.ts';
import { raceWithAbort } from '../base/race-with-abort.ts';
import type { CommandRunner } from '../hostagent/exec/command.ts';
import type { InstanceDriver } from '../hostagent/instance/driver.ts';
import { sampleEveryMs, UsageHistory } from '../hostagent/instance/usage/usage-history.ts';
import { type HostUsage, UsageMeter } from '../hostagent/instance/usage/usage-meter.ts';
import { createSpaceReader } from '../hostagent/storage/space-reader.ts';
import { pause } from '../runtime/backoff.ts';
import { createMemberRequester } from './ask-member.ts';
import type { ServingDeps } from './forward-request.ts';

type UsageDeps = ServingDeps<{ readonly driver: InstanceDriver; readonly commands: CommandRunner }>;

/** Reads the usage of hosts and their instances on request. */
export interface UsageReader {
  /** Reads from this host. */
  readonly readOwn: () => Promise<HostUsage | undefined>;
  /** Reads from any member. */
  readonly read: ReadUsage;
  readonly readSamples: ReadSamples;
  /** This host's history, filled by `recordUsageHistory`. */
  readonly history: UsageHistory;
}

/** `read` queries each member once, in parallel. A member that does not answer contributes no usage. */
export function createUsageReader({ memberName, clock, find }: UsageDeps): UsageReader {
  const held: { meter?: UsageMeter } = {};
  const readOwn = async (): Promise<HostUsage | undefined> => {
    const host = find();
    if (host !== undefined)
      held.meter ??= new UsageMeter(clock, host.driver, createSpaceReader(host.commands, clock));
    return held.meter?.read();
  };
  const askMember = createMemberRequester({ clock, find });
  const stateOf = (member: string): string => `/apis/${members.apiVersion}/${members.plural}/${member}/state`;
  const ask = async (member: string, signal: AbortSignal): Promise<HostUsage | undefined> => {
    if (member === memberName) return readOwn();
    return (await askMember(member, stateOf(member), signal)) as HostUsage; // the result of that member's `readOwn`
  };
  const askForSamples: ReadSamples = async (member) => {
    if (member === memberName) return readOwn().then((usage) => usage && toSamples(usage));
    // `resourceVersion=0` reads from that member's cache, because it may have no quorum.
    const path = `${stateOf(member)}?samples=true&resourceVersion=0`;
    const answer = (await askMember(member, path, new AbortController().signal)) as MemberSamples; // the samples of that member's `readOwn`
    // A member of an earlier release returns raw counters instead of samples, which are ignored.
    return Array.isArray(answer.instances) ? answer : undefined;
  };
  const readSamples: ReadSamples = (member) => askForSamples(member).catch(() => undefined);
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
  return { readOwn, read, readSamples, history: new UsageHistory() };
}

/** Takes a sample every minute until the signal aborts. A failed measurement leaves a gap. */
export async function recordUsageHistory(
  { readOwn, history }: UsageReader,
  { clock, logger }: { readonly clock: Clock; readonly logger: Logger },
  signal: AbortSignal,
): Promise<void> {
  while (await pause(clock, alignTimer(clock, sampleEveryMs), signal)) {
    try {
      using deadline = createDeadline(clock, sampleEveryMs, 'measuring the instances', signal);
      const usage = await raceWithAbort(readOwn(), deadline.signal);
      if (usage !== undefined) history.add(usage);
    } catch (error) {
      if (!signal.aborted) logger.warn({ error: describeError(error) }, 'no usage sample');
    }
  }
}

/** Returns a compact form, because all members are polled every few seconds while the web page is open. */
export function toSamples({ atMs, host, instances }: HostUsage): MemberSamples {
  const toSample = ({
    cpuCount,
    memoryBytes,
    processCount,
    bytesPerSecond,
  }: HostUsage['host']): UsageSample => {
    const { read, written, received, sent } = bytesPerSecond;
    const { round } = Math;
    return {
      atMs,
      cpuCount: round(cpuCount * 1_000) / 1_000,
      memoryBytes,
      processCount,
      bytesPerSecond: {
        read: round(read),
        written: round(written),
        received: round(received),
        sent: round(sent),
      },
    };
  };
  return {
    host: toSample(host),
    instances: Object.entries(instances).map(([uid, one]) => ({
      uid,
      namespace: one.namespace,
      sample: toSample(one),
    })),
  };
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
