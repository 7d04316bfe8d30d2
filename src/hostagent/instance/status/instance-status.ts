import { stoppedByShutdownCondition } from '../../../api/cluster/shutdown.ts';
import { evacuatedReason, mustStayStopped, readEvacuationRecord } from '../../../api/placement/evacuation.ts';
import type { Instance, InstanceStatus, InstanceStatusAddress } from '../../../api/generated/instance.ts';
import { heldStoppedReason } from '../../../api/link/replica.ts';
import { formatTimestamp } from '../../../api/formats/timestamp.ts';
import type { ConditionText } from '../../../api/conditions.ts';
import { formatTruncatedList } from '../../../base/format-truncated-list.ts';
import type { InstanceObservation } from '../driver.ts';
import type { InstanceWait } from '../plan.ts';
import { hasEphemeralInstanceEnded, hasExited, shouldRun } from '../../../api/instance/should-run.ts';
import { findConnectivityProblem, missingAddresses, type NetworkFacts } from './connectivity.ts';

/** The facts at the end of one reconcile. */
export interface InstanceFacts extends NetworkFacts {
  readonly wantsRunning: boolean;
  /** Why the instance is held stopped, if its owner did not request that. */
  readonly hold?: string | undefined;
  readonly wantsFrozen?: boolean;
  readonly prepared: ConditionText;
  readonly wait?: { readonly reason: InstanceWait; readonly message: string } | undefined;
  /** The readiness check that fails. */
  readonly unready?: Pick<ConditionText, 'message' | 'reason'> | undefined;
  /** The error of this reconcile. */
  readonly failure?: string | undefined;
  /** Retrying cannot fix the error. */
  readonly isFailureLasting?: boolean;
  /** Why the controllers reject the current spec. */
  readonly refusal?: Pick<ConditionText, 'message' | 'reason'> | undefined;
}

export interface InstanceReport {
  readonly state: NonNullable<InstanceStatus['state']>;
  readonly running: ConditionText;
  readonly ready: ConditionText;
}

/** Computes an instance's state and conditions. The state summarizes the conditions. */
export function reportInstance(facts: InstanceFacts): InstanceReport {
  const running = describeRunning(facts);
  return { state: stateOf(facts), running, ready: evaluateReady(facts, describeReady(facts, running)) };
}

/** Reports an instance that an evacuation keeps stopped as not ready, because its spec wants it running. */
export function explainEvacuationStop(stored: Instance, report: InstanceReport): InstanceReport {
  const { hold, message = '' } = readEvacuationRecord(stored);
  if (
    !mustStayStopped(stored) ||
    report.running.reason !== 'Stopped' ||
    !shouldRun({ ...stored, spec: { ...stored.spec, hold: undefined } })
  )
    return report;
  const held: ConditionText =
    hold === undefined
      ? stoppedByShutdownCondition
      : {
          status: 'False',
          reason: evacuatedReason,
          message: `stopped until its member is in service again: ${message}`,
        };
  return { ...report, running: held, ready: held };
}

/** Explains a state that differs from `spec.running` because of `boot.autostart`, `boot.restartPolicy` or `ephemeral`. */
export function explainLifecycle(instance: Instance, report: InstanceReport): InstanceReport {
  const { autostart } = instance.status ?? {};
  const { reason } = report.running;
  const explain = (message: string): InstanceReport => ({
    ...report,
    running: { ...report.running, message },
    ready: report.ready.reason === reason ? { ...report.ready, message } : report.ready,
  });
  if (reason === 'Stopped' && hasEphemeralInstanceEnded(instance))
    return explain('it is ephemeral and has stopped, so it is being deleted');
  if (reason === 'Stopped' && hasExited(instance)) return explainExit(instance, report);
  if (reason === 'Stopped' && autostart?.running === false)
    return explain(
      `not started after its host booted, because of boot.autostart; "muster start ${instance.metadata.name}" starts it`,
    );
  return reason === 'Running' && autostart?.running === true
    ? explain('started when its host booted, because of boot.autostart')
    : report;
}

function explainExit(
  { metadata, status }: Instance,
  { state, running, ready }: InstanceReport,
): InstanceReport {
  const code = status?.exit?.code;
  const how = code === undefined ? 'exited' : `exited with code ${code}`;
  const message = `${how}, and is not restarted because of boot.restartPolicy; "muster start ${metadata.name}" starts it`;
  const outcome: ConditionText =
    (code ?? 0) === 0
      ? { ...ready, message }
      : { status: 'False', reason: 'Failed', message, isStalled: true };
  return {
    state,
    running: { ...running, message },
    ready: ready.reason === running.reason ? outcome : ready,
  };
}

/** An instance whose spec was rejected is not ready, even if it runs as well as before the change. */
function evaluateReady(
  { isFailureLasting, prepared, refusal }: InstanceFacts,
  ready: ConditionText,
): ConditionText {
  if (refusal === undefined)
    return { ...ready, isStalled: isFailureLasting === true || (ready.isStalled ?? prepared.isStalled) };
  const { reason, message } = refusal;
  const isAsBefore = ready.status === 'True';
  return {
    status: 'False',
    reason,
    message: isAsBefore ? `unchanged: ${message}` : message,
    isStalled: true,
  };
}

/** Sets the fields of a running instance, and clears them for a stopped one. */
export function writeRunStatus(status: NonNullable<Instance['status']>, facts: InstanceFacts): void {
  const { observed } = facts;
  const isUp = observed?.state === 'Running';
  status.pid = isUp ? observed.pid : undefined;
  status.runsWith = isUp ? describeLimits(observed) : undefined;
  status.startedAt =
    isUp && observed.startedAtMs !== undefined ? formatTimestamp(observed.startedAtMs) : undefined;
  const addresses = isUp ? nameNetworks(facts) : [];
  status.addresses = addresses.length === 0 ? undefined : addresses;
}

function describeLimits({ runsWith }: InstanceObservation): InstanceStatus['runsWith'] {
  const { cpuCount: cpus, memoryBytes } = runsWith?.limits ?? {};
  if ((cpus ?? memoryBytes) === undefined) return undefined;
  return { ...(cpus === undefined ? {} : { cpus }), ...(memoryBytes === undefined ? {} : { memoryBytes }) };
}

const firstRecheckMs = 300;
const longestRecheckMs = 30_000;
const settledRecheckMs = 120_000;

/**
 * Returns the polling interval. No event signals a DHCP lease or a new listener, and both rarely change later.
 * An instance that has waited for a while may never get an address, so the interval grows with its uptime.
 */
export function addressRecheckMs(
  facts: Pick<InstanceFacts, 'addresses' | 'nics' | 'observed' | 'unready'>,
  nowMs: number,
  /** False for a container without a readiness probe, because the kernel reports all of its changes. */
  isPolled: boolean,
): number {
  const { observed, unready } = facts;
  const isAwaited = unready !== undefined || missingAddresses(facts).length > 0;
  if (observed?.state === 'Running' && !isAwaited && !isPolled) return settledRecheckMs;
  if (observed?.state !== 'Running' || !isAwaited) return longestRecheckMs;
  const upMs = nowMs - (observed.startedAtMs ?? 0);
  return Math.min(longestRecheckMs, Math.max(firstRecheckMs, Math.round(upMs / 10)));
}

function stateOf(facts: InstanceFacts): InstanceReport['state'] {
  const { failure, observed, prepared, wait } = facts;
  if (observed?.state === 'Running') {
    if (isStopping(wait)) return 'Stopping';
    return observed.isFrozen ? 'Frozen' : 'Running';
  }
  if (failure !== undefined || wait?.reason === 'BackingOff') return 'Error';
  if (prepared.status !== 'True') return prepared.reason === 'Preparing' ? 'Preparing' : 'Pending';
  return restingState(facts);
}

function isStopping(wait: InstanceFacts['wait']): wait is NonNullable<InstanceFacts['wait']> {
  return wait?.reason === 'Draining' || wait?.reason === 'Stopping';
}

function restingState({ observed, wantsRunning }: InstanceFacts): InstanceReport['state'] {
  if (wantsRunning) return 'Starting';
  return observed?.state === 'Changing' ? 'Stopping' : 'Stopped';
}

function describeRunning(facts: InstanceFacts): ConditionText {
  const { failure, hold, observed, wait, wantsFrozen, wantsRunning } = facts;
  if (observed?.state === 'Running') {
    if (isStopping(wait)) return { status: 'True', ...wait };
    const message =
      wantsFrozen === true ? 'frozen as requested' : 'paused by its host: check whether its pool is full';
    if (observed.isFrozen) return { status: 'True', reason: 'Frozen', message };
    return { status: 'True', reason: 'Running', message: '' };
  }
  if (failure !== undefined) return { status: 'False', reason: 'Failed', message: failure };
  if (wait !== undefined) return { status: 'False', reason: wait.reason, message: wait.message };
  if (hold !== undefined) return { status: 'False', reason: heldStoppedReason, message: hold };
  if (!wantsRunning) return { status: 'False', reason: 'Stopped', message: 'stopped as requested' };
  return { status: 'False', reason: 'NotStarted', message: '' };
}

function describeReady(facts: InstanceFacts, running: ConditionText): ConditionText {
  const { prepared, wantsRunning } = facts;
  if (facts.failure !== undefined) return { status: 'False', reason: 'Failed', message: facts.failure };
  if (prepared.status !== 'True') return prepared;
  // An instance that was frozen before it had an address cannot get one while it is frozen.
  if (wantsRunning && facts.wantsFrozen === true && running.reason === 'Frozen') return running;
  const isUp = running.status === 'True' && running.reason === 'Running';
  if (!wantsRunning) {
    return { ...running, status: ['Stopped', heldStoppedReason].includes(running.reason) ? 'True' : 'False' };
  }
  if (!isUp) return { status: 'False', reason: running.reason, message: running.message };
  return explainUnresponsive(facts) ?? { status: 'True', reason: 'Ready', message: prepared.message };
}

/** Returns why a running instance does not answer. */
export function explainUnresponsive(facts: InstanceFacts): ConditionText | undefined {
  const { missing = [] } = facts;
  if (missing.length > 0)
    return {
      status: 'False',
      reason: 'Disconnected',
      message: `its host lacks ${formatTruncatedList(missing)}`,
    };
  // Hung firmware is also the cause of a missing address.
  const unreachable = facts.observed?.isFirmwareHung === true ? undefined : findConnectivityProblem(facts);
  return unreachable ?? (facts.unready && { status: 'False', ...facts.unready });
}

// The instance's root can add any number of addresses, and every watcher would receive them all.
const addressesMax = 32;

/** The addresses of the instance's own NICs come first, before those of a bridge in the guest, such as Docker's. */
function nameNetworks({ addresses, nics }: InstanceFacts): InstanceStatusAddress[] {
  const networkOf = new Map(nics.map(({ network, spec }) => [spec.name, network.metadata.name]));
  const named = addresses
    .map(({ interface: name, family, address, guestInterface }) => {
      const network = networkOf.get(name);
      return {
        interface: name,
        family,
        address,
        ...(guestInterface && { guestInterface }),
        ...(network === undefined ? {} : { network }),
      };
    })
    .toSorted(byOrder);
  return named.slice(0, addressesMax);
}

function byOrder(a: InstanceStatusAddress, b: InstanceStatusAddress): number {
  return orderOf(a) < orderOf(b) ? -1 : 1;
}

function orderOf({ family, interface: name, address, network }: InstanceStatusAddress): string {
  return `${network === undefined ? 1 : 0} ${family === 'inet' ? 0 : 1} ${name} ${address}`;
}
