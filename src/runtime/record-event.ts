import { randomUUID } from 'node:crypto';
import { apiError, isApiError } from '../api/api-error.ts';
import { events, type Event } from '../api/builtin.ts';
import { isRoutineSnapshot } from '../api/capture/build-capture.ts';
import { formatTimestamp } from '../api/formats/timestamp.ts';
import { snapshots } from '../api/generated/resources.ts';
import type { Snapshot } from '../api/generated/snapshot.ts';
import type { KubernetesObject } from '../api/meta.ts';
import type { ObjectName } from '../api/resource.ts';
import { findSource } from '../api/storage/snapshot-source.ts';
import type { Clock } from '../base/clock.ts';
import { KeyedCounters } from '../base/counts.ts';
import { describeError } from '../base/describe-error.ts';
import type { Logger } from '../base/logger.ts';
import { sha256Hex } from '../base/sha256-hex.ts';
import type { Random } from './backoff.ts';
import type { ClusterApi } from './cluster-api.ts';
import { createWorkQueue } from './work-queue.ts';

export type EventType = 'Normal' | 'Warning';

interface RecordOptions {
  /**
   * For an Event that each round of some work may repeat with another message. The repeats update one Event, and have their
   * own rate limit, so that they displace no other Events.
   */
  readonly isRecurring?: boolean;
}

export interface EventRecorder {
  /**
   * Returns immediately. An Event that cannot be written is dropped. The Snapshots of standby copies and backups get no
   * Normal Events, and their Warnings are recurring ones of their disk.
   */
  record(
    about: KubernetesObject,
    type: EventType,
    reason: string,
    message: string,
    options?: RecordOptions,
  ): void;
  /** Writes the recorded Events until the signal aborts. */
  run(signal: AbortSignal): Promise<void>;
}

export interface EventRecorderOptions {
  readonly clusterApi: Pick<ClusterApi, 'create' | 'get' | 'mergePatch'>;
  /** `muster-controller` or `muster-agent`. */
  readonly component: string;
  /** The member that reports. */
  readonly host: string;
  /** How long each Event waits before it is written. Repeats within that time are merged. */
  readonly delayMs?: number;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

/** Lets the work that an Event reports go first: writing one takes as long as a step of a launch or snapshot. */
export const eventDelayMs = 250;
// A token bucket per object: a burst of Events, and then one per interval, so that a loop cannot fill the store.
const burst = 25;
const refillMs = 60_000;
// The limit of queued Events. One namespace gets at most half of it.
const maxPending = 2_000;
const messageCharsMax = 1_024;

interface Pending {
  event: Event;
  readonly name: ObjectName;
  times: number;
}

/** Repeats of an event about the same object become one Event object with a count, even across members and restarts. */
export function createEventRecorder(options: EventRecorderOptions): EventRecorder {
  const { clusterApi, clock, delayMs, logger, random } = options;
  const pending = new Map<string, Pending>();
  const shares = new KeyedCounters();
  const allow = createEventLimit(clock);

  function keep(key: string, entry: Pending): void {
    pending.set(key, entry);
    shares.change(entry.name.namespace ?? '', 1);
  }

  async function write(key: string, signal: AbortSignal): Promise<undefined> {
    const entry = pending.get(key);
    if (entry === undefined) return;
    pending.delete(key);
    shares.change(entry.name.namespace ?? '', -1);
    try {
      await upsert(clusterApi, entry, signal);
    } catch (error) {
      // These errors mean that the namespace or the object is being deleted, so the Event is dropped.
      if (!isApiError(error, 'NotFound', 'Forbidden', 'Invalid')) {
        if (!pending.has(key)) keep(key, entry);
        throw error;
      }
      logger.debug({ event: key, reason: describeError(error) }, 'event not accepted');
    }
  }

  const queue = createWorkQueue({
    name: 'events',
    // Several workers, so that Events that are due together share a Raft commit.
    workers: 8,
    deadlineMs: 20_000,
    handle: write,
    clock,
    random,
    logger,
  });

  return {
    record(about, type, reason, message, { isRecurring = false } = {}) {
      const disk = findRoutineDisk(about);
      if (disk !== undefined && type === 'Normal') return;
      const series = disk ?? (isRecurring ? about.metadata : undefined);
      const event = buildEvent(options, about, { type, reason, message }, series);
      const { name, namespace = 'default' } = event.metadata;
      const key = `${namespace}/${name}`;
      const known = pending.get(key);
      if (known !== undefined) {
        known.times += 1;
        known.event = { ...event, firstTimestamp: known.event.firstTimestamp };
        return;
      }
      const bucket = series === undefined ? `${about.kind}/${namespace}/${about.metadata.name}` : key;
      if (!shares.hasShareFor(namespace, maxPending) || !allow(bucket)) return;
      keep(key, { event, name: { name, namespace }, times: 1 });
      if (delayMs === undefined) queue.add(key);
      else queue.addAfter(key, delayMs);
    },
    run: (signal) => queue.run(signal),
  };
}

/** What the repeats of a recurring Event have in common, besides their type and reason. */
type Series = Pick<KubernetesObject['metadata'], 'name' | 'uid'>;

/** Returns the source of a routine Snapshot. Each round has a new Snapshot, so only its source identifies a repeat. */
function findRoutineDisk(about: KubernetesObject): Series | undefined {
  if (about.kind !== snapshots.kind || !isRoutineSnapshot(about.metadata)) return undefined;
  const snapshot = about as Snapshot; // its kind was just checked
  return findSource(snapshot) ?? snapshot.spec.of;
}

async function upsert(
  clusterApi: Pick<ClusterApi, 'create' | 'get' | 'mergePatch'>,
  { event, name, times }: Pending,
  signal: AbortSignal,
): Promise<void> {
  // Create first: nearly every Event is new, so reading first would double the requests.
  try {
    await clusterApi.create(events, { ...event, count: times }, signal);
    return;
  } catch (error) {
    if (!isApiError(error, 'AlreadyExists')) throw error;
  }
  const stored = await clusterApi.get(events, name, signal);
  // The Event has just expired. The queue retries.
  if (stored === undefined) throw apiError('Conflict', `the Event ${name.name} has just been deleted`);
  // A user can predict the name and create an Event with it. Incrementing that Event's count would hide this one from
  // Notifiers.
  if (stored.reportingComponent !== event.reportingComponent) {
    const metadata = { ...event.metadata, name: `${name.name}.${randomUUID().slice(0, 8)}` };
    await clusterApi.create(events, { ...event, metadata, count: times }, signal);
    return;
  }
  const { resourceVersion } = stored.metadata;
  // A recurring Event describes its latest repeat.
  const { involvedObject, lastTimestamp, message } = event;
  const count = (stored.count ?? 0) + times;
  const patch = { metadata: { resourceVersion }, count, involvedObject, lastTimestamp, message };
  await clusterApi.mergePatch(events, name, patch, {}, signal);
}

function buildEvent(
  { clock, component, host }: EventRecorderOptions,
  about: KubernetesObject,
  { type, reason, message: fullMessage }: { type: EventType; reason: string; message: string },
  series: Series | undefined,
): Event {
  const { name, namespace, uid, resourceVersion } = about.metadata;
  const message = fullMessage.slice(0, messageCharsMax);
  const now = formatTimestamp(clock.now());
  const subject = series ?? about.metadata;
  const detail = series === undefined ? message : '';
  const identity = [component, host, about.kind, subject.uid ?? subject.name, type, reason, detail].join(
    '\n',
  );
  const digest = sha256Hex(identity).slice(0, 16);
  return {
    apiVersion: 'v1',
    kind: 'Event',
    // Truncated, because an object's name may be as long as an Event's, which also has to hold the digest.
    metadata: { name: `${subject.name.slice(0, 200)}.${digest}`, namespace: namespace ?? 'default' },
    involvedObject: { apiVersion: about.apiVersion, kind: about.kind, name, namespace, uid, resourceVersion },
    type,
    reason,
    message,
    count: 1,
    firstTimestamp: now,
    lastTimestamp: now,
    source: { component, host },
    reportingComponent: component,
    reportingInstance: host,
  };
}

interface Bucket {
  tokens: number;
  filledMs: number;
}

function createEventLimit(clock: Clock): (key: string) => boolean {
  const buckets = new Map<string, Bucket>();
  let lookAtSize = maxPending;

  /** A full bucket is equivalent to a new one. */
  function forgetFull(nowMs: number): void {
    for (const [key, { tokens, filledMs }] of buckets) {
      if (tokens + (nowMs - filledMs) / refillMs >= burst) buckets.delete(key);
    }
    // Doubling the threshold avoids rescanning thousands of active buckets for each new one.
    lookAtSize = Math.max(maxPending, 2 * buckets.size);
  }

  return (key) => {
    const nowMs = clock.monotonicMs();
    if (buckets.size > lookAtSize) forgetFull(nowMs);
    const { tokens, filledMs } = buckets.get(key) ?? { tokens: burst, filledMs: nowMs };
    const filled = Math.min(burst, tokens + (nowMs - filledMs) / refillMs);
    if (filled < 1) return false;
    buckets.set(key, { tokens: filled - 1, filledMs: nowMs });
    return true;
  };
}
