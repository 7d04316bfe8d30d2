import { secrets, type Event } from '../../api/builtin.ts';
import { isTrue, type ConditionText } from '../../api/conditions.ts';
import { formatTimestamp } from '../../api/formats/timestamp.ts';
import type { Notifier, NotifierStatus } from '../../api/generated/notifier.ts';
import { notifiers } from '../../api/generated/resources.ts';
import { controllerComponent, systemNamespace } from '../../api/names.ts';
import { readyCondition, reportCondition } from '../../api/report-condition.ts';
import type { Clock } from '../../base/clock.ts';
import { createDeadline } from '../../base/deadline.ts';
import { describeError } from '../../base/describe-error.ts';
import { fetchOutbound } from '../../base/net/outbound/fetch-outbound.ts';
import { sanitizeAndTruncateLine } from '../../base/sanitize-line.ts';
import {
  buildRequest,
  readWebhook,
  type Webhook,
  type WebhookRequest,
} from '../../reconcilers/notifier/build-request.ts';
import { findSentVersion, selectEvents, versionOf } from '../../reconcilers/notifier/select-events.ts';
import { backoffMs, type Random } from '../../runtime/backoff.ts';
import type { ClusterApi } from '../../runtime/cluster-api.ts';
import { commit } from '../../runtime/commit.ts';
import type { WorkResult } from '../../runtime/work-queue.ts';

export interface DeliveryDeps {
  readonly clusterApi: ClusterApi;
  readonly clusterId: string;
  readonly clock: Clock;
  readonly random: Random;
}

/**
 * The leader's in-memory state for one generation of a Notifier. The last Event that was sent is recorded in the
 * Notifier's status.
 */
export interface NotifierDeliveryState {
  readonly generation: string;
  notBeforeMs: number;
  failures: number;
  /**
   * The resourceVersion of the last Event in a failed request. The retry includes no newer Events, so that it keeps the
   * same ID.
   */
  upTo: number | undefined;
  /** A result that is not in the status yet. The write is retried, not the request. */
  unreported?: Result | undefined;
}

interface Result {
  readonly failure: Failure | undefined;
  readonly sentVersion: number;
}

interface Failure {
  readonly reason: 'DeliveryFailed' | 'Misconfigured';
  readonly message: string;
  readonly retryAfterMs?: number;
}

const defaultRequestsPerMinute = 10;
const requestMs = 15_000;
const backoff = { initialMs: 1_000, maxMs: 300_000 };
// Secrets are not watched here, so a corrected one is found by polling, which sends nothing to the webhook.
const secretRecheckMs = 5_000;

/** Sends the test request or the next Events, if the rate limit allows it, and records the result. */
export async function deliver(
  deps: DeliveryDeps,
  stored: Notifier,
  events: readonly Event[],
  pace: NotifierDeliveryState,
  signal: AbortSignal,
): Promise<WorkResult | undefined> {
  if (pace.unreported === undefined) {
    const sent = findSentVersion(stored);
    const due = selectEvents(stored.spec, events, sent, pace.upTo);
    if (due.length === 0 && isTested(stored)) return undefined;
    const waitMs = pace.notBeforeMs - deps.clock.monotonicMs();
    if (waitMs > 0) return { recheckMs: waitMs };

    const failure = await send(deps, stored, due, signal);
    const newest = due.map(versionOf).at(-1);
    pace.failures = failure?.reason === 'DeliveryFailed' ? pace.failures + 1 : 0;
    pace.upTo = failure === undefined ? undefined : newest;
    pace.notBeforeMs = deps.clock.monotonicMs() + choosePauseMs(stored, failure, pace.failures, deps.random);
    pace.unreported = { failure, sentVersion: failure === undefined ? (newest ?? sent) : sent };
  }
  await report(deps, stored, pace.unreported, signal);
  pace.unreported = undefined;
  return { recheckMs: Math.max(0, pace.notBeforeMs - deps.clock.monotonicMs()) };
}

function isTested({ metadata, status }: Notifier): boolean {
  return status?.observedGeneration === metadata.generation && isTrue(status, readyCondition);
}

function choosePauseMs(
  { spec }: Notifier,
  failure: Failure | undefined,
  failures: number,
  random: Random,
): number {
  if (failure?.reason === 'Misconfigured') return secretRecheckMs;
  return Math.max(
    60_000 / (spec.requestsPerMinute ?? defaultRequestsPerMinute),
    failure === undefined ? 0 : backoffMs(backoff, failures, random),
    failure?.retryAfterMs ?? 0,
  );
}

async function send(
  deps: DeliveryDeps,
  stored: Notifier,
  events: readonly Event[],
  signal: AbortSignal,
): Promise<Failure | undefined> {
  const { clock, clusterApi, clusterId } = deps;
  const secret = await clusterApi.get(
    secrets,
    { namespace: systemNamespace, name: stored.spec.secretName },
    signal,
  );
  const webhook = readWebhook(stored.spec, secret);
  if (typeof webhook === 'string') return { reason: 'Misconfigured', message: webhook };
  const request = buildRequest(stored, events, webhook, { clusterId, nowMs: clock.now() });
  using deadline = createDeadline(clock, requestMs, 'waiting for the webhook', signal);
  try {
    return await post(webhook, request, clock, deadline.signal);
  } catch (error) {
    signal.throwIfAborted();
    // The outer error has the path of the URL, which may be a secret.
    const cause = error instanceof Error ? (error.cause ?? error) : error;
    const text = describeError(cause);
    // Some services have the secret in the host name, which DNS and TLS errors quote.
    const shown =
      stored.spec.url === undefined ? text.replaceAll(new URL(webhook.url).hostname, '<host>') : text;
    return { reason: 'DeliveryFailed', message: sanitizeAndTruncateLine(shown, 500) };
  }
}

/** The body of the response is never read: readers of the status must not see it. */
async function post(
  { url, caBundle }: Webhook,
  request: WebhookRequest,
  clock: Clock,
  signal: AbortSignal,
): Promise<Failure | undefined> {
  const response = await fetchOutbound(url, {
    ...request,
    method: 'POST',
    redirect: 'error',
    caBundle,
    signal,
  });
  await response.body?.cancel();
  if (response.ok) return undefined;
  // Either seconds or a date (RFC 9110).
  const after = response.headers.get('retry-after') ?? '';
  const askedMs = /^\d+$/.test(after) ? Number(after) * 1_000 : Date.parse(after) - clock.now();
  const retryAfterMs = askedMs > 0 ? Math.min(askedMs, backoff.maxMs) : 0;
  return {
    reason: 'DeliveryFailed',
    message: `the webhook answered with HTTP status ${response.status}`,
    retryAfterMs,
  };
}

async function report(
  { clock, clusterApi }: DeliveryDeps,
  stored: Notifier,
  { failure, sentVersion }: Result,
  signal: AbortSignal,
): Promise<void> {
  const status: NotifierStatus = { ...structuredClone(stored.status), sentVersion: String(sentVersion) };
  if (failure === undefined) status.lastSentAt = formatTimestamp(clock.now());
  const ready: ConditionText =
    failure === undefined
      ? { status: 'True', reason: 'Delivered', message: '' }
      : {
          status: 'False',
          reason: failure.reason,
          message: failure.message,
          isStalled: failure.reason === 'Misconfigured',
        };
  reportCondition(stored.metadata, status, readyCondition, ready, clock.now());
  await commit(
    clusterApi,
    { resource: notifiers, stored, draft: { ...stored, status }, fieldManager: controllerComponent },
    signal,
  );
}
