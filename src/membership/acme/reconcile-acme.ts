import { isApiError } from '../../api/api-error.ts';
import { secrets } from '../../api/builtin.ts';
import { acmeSettings, type AcmeSettings } from '../../api/cluster/acme.ts';
import { findCondition, setCondition, type ConditionText } from '../../api/conditions.ts';
import type { Cluster } from '../../api/generated/cluster.ts';
import { clusters } from '../../api/generated/resources.ts';
import { clusterName, controllerComponent } from '../../api/names.ts';
import { describeError } from '../../base/describe-error.ts';
import { sanitizeAndTruncateLine } from '../../base/sanitize-line.ts';
import { sha256Hex } from '../../base/sha256-hex.ts';
import {
  planAcme,
  renewalMs,
  reportFailure,
  type AcmeReport,
  type AcmeStatus,
} from '../../reconcilers/cluster/acme-plan.ts';
import { isAborted, type Random } from '../../runtime/backoff.ts';
import type { ClusterApi } from '../../runtime/cluster-api.ts';
import { commit } from '../../runtime/commit.ts';
import type { Informer } from '../../runtime/informer.ts';
import { createEventRecorder, type EventRecorder } from '../../runtime/record-event.ts';
import { createWorkQueue, type WorkResult } from '../../runtime/work-queue.ts';
import {
  buildIssuedSecret,
  ensureAccountKey,
  certificateSecretRef,
  readIssuedCertificate,
} from './acme-secrets.ts';
import { RateLimitedError } from './open-acme-client.ts';
import { orderCertificate, type OrderDeps } from './order-certificate.ts';

export interface AcmeLoopDeps extends OrderDeps {
  /** Authenticates as a controller. */
  readonly clusterApi: ClusterApi;
  readonly clusters: Pick<Informer<Cluster>, 'get' | 'subscribe'>;
  readonly memberName: string;
  readonly random: Random;
}

interface PassDeps extends AcmeLoopDeps {
  readonly events: EventRecorder;
}

const conditionType = 'ACMECertificateIssued';
const fieldManager = 'muster-acme';
// Periodic resync, to notice a deleted Secret or a clock jump.
const lookEveryMs = 5 * 60_000;
const passMs = 3_600_000;
const maxOutputChars = 500;

/** Runs on the leader. Keeps a certificate for `spec.acme` in the Secret from which every member loads it. */
export async function reconcileAcme(deps: AcmeLoopDeps, signal: AbortSignal): Promise<void> {
  const { clusterApi, clock, random, memberName } = deps;
  const common = { clusterApi, clock, random, logger: deps.logger.child({ part: 'acme' }) };
  const events = createEventRecorder({ ...common, component: controllerComponent, host: memberName });
  let changed = new AbortController();
  const queue = createWorkQueue({
    ...common,
    name: 'acme',
    workers: 1,
    deadlineMs: passMs,
    async handle(_key, until) {
      changed = new AbortController();
      const { signal: outdated } = changed;
      try {
        return await pass({ ...deps, ...common, events }, AbortSignal.any([until, outdated]));
      } catch (error) {
        if (outdated.aborted) return undefined;
        throw error;
      }
    },
  });
  const unsubscribe = deps.clusters.subscribe(({ before, after }) => {
    const isSame = before !== undefined && digestOf(acmeSettings(before)) === digestOf(acmeSettings(after));
    if (!isSame) changed.abort(new Error('the settings have changed'));
    // Other changes only need the condition to be reported for their generation.
    const isEdited = before?.metadata.generation !== after?.metadata.generation;
    if (!isSame || (isEdited && after?.spec?.acme !== undefined)) queue.add(clusterName);
  });
  if (deps.clusters.get(clusterName) !== undefined) queue.add(clusterName);
  await Promise.all([queue.run(signal), events.run(signal)]).finally(unsubscribe);
}

async function pass(deps: PassDeps, signal: AbortSignal): Promise<WorkResult> {
  const { clusterApi, clock } = deps;
  const cluster = await clusterApi.get(clusters, { name: clusterName }, signal);
  const settings = acmeSettings(cluster);
  const secret = await clusterApi.get(secrets, certificateSecretRef, signal);
  const read = secret && readIssuedCertificate(secret, clock.now());
  const held = read === undefined || 'problem' in read ? undefined : read;
  const plan = planAcme({
    settings,
    digest: digestOf(settings),
    held,
    status: cluster?.status?.acme,
    nowMs: clock.now(),
  });
  await notify(deps, plan.kind === 'off' ? undefined : plan, signal, cluster?.metadata.generation);
  if (plan.kind === 'off') return {};
  if (plan.kind === 'rest') return { recheckMs: Math.min(plan.untilMs - clock.now(), lookEveryMs) };
  await attempt(deps, settings, plan.status, signal);
  return { recheckMs: 0 };
}

async function attempt(
  deps: PassDeps,
  settings: AcmeSettings,
  status: AcmeStatus,
  signal: AbortSignal,
): Promise<void> {
  const { clusterApi, clock } = deps;
  const { directoryURL, domains } = settings;
  try {
    const files = await orderCertificate(settings, await ensureAccountKey(clusterApi, signal), deps, signal);
    const secret = buildIssuedSecret(files, directoryURL);
    const issued = readIssuedCertificate(secret, clock.now());
    if ('problem' in issued)
      throw new Error(`the ACME server's certificate cannot be used: ${issued.problem}`);
    if (issued.domains.join() !== domains.join())
      throw new Error('the ACME server sent a certificate for other names');
    await clusterApi.apply(secrets, secret, { fieldManager, isForced: true }, signal);
    if (renewalMs(issued) <= clock.now())
      throw new Error('the new certificate is already about to expire: check the clock');
  } catch (error) {
    if (isAborted(signal)) throw error;
    const problem = sanitizeAndTruncateLine(describeError(error), maxOutputChars);
    const retryAfterMs = error instanceof RateLimitedError ? error.retryAfterMs : undefined;
    await notify(deps, reportFailure(status, { problem, retryAfterMs }, directoryURL, clock.now()), signal);
  }
}

/**
 * Writes the ACME status. Retries on conflict, so that a concurrent write to the Cluster does not lose the CA's response.
 * Without `generation`, the condition keeps its own.
 */
async function notify(
  deps: PassDeps,
  report: AcmeReport | undefined,
  signal: AbortSignal,
  generation?: number,
): Promise<void> {
  const { clusterApi, clock } = deps;
  const stored = await clusterApi.get(clusters, { name: clusterName }, signal);
  if (stored === undefined) return;
  const draft = structuredClone(stored);
  const status = (draft.status ??= {});
  const { conditionText } = report ?? {};
  status.acme = report?.status;
  if (report === undefined)
    status.conditions = status.conditions?.filter(({ type }) => type !== conditionType);
  const known = findCondition(status, conditionType);
  const text =
    conditionText ?? (known && { status: known.status, reason: known.reason, message: known.message });
  const observedGeneration = generation ?? known?.observedGeneration;
  if (text !== undefined)
    setCondition(status, { type: conditionType, ...text, observedGeneration }, clock.now());
  try {
    await commit(clusterApi, { resource: clusters, stored, draft, fieldManager }, signal);
  } catch (error) {
    if (!isApiError(error, 'Conflict')) throw error;
    return notify(deps, report, signal, generation);
  }
  if (conditionText !== undefined) announce(deps, stored, conditionText);
}

function announce({ events, logger }: PassDeps, stored: Cluster, conditionText: ConditionText): void {
  if (findCondition(stored.status, conditionType)?.message === conditionText.message) return;
  const isProblem = conditionText.status === 'False' && conditionText.reason !== 'Ordering';
  logger[isProblem ? 'warn' : 'info']({ reason: conditionText.reason }, conditionText.message);
  events.record(stored, isProblem ? 'Warning' : 'Normal', conditionText.reason, conditionText.message);
}

function digestOf(settings: AcmeSettings): string {
  return sha256Hex(JSON.stringify(settings)).slice(0, 16);
}
