import path from 'node:path';
import { X509Certificate } from 'node:crypto';
import { existsSync } from 'node:fs';
import { isApiError } from '../../api/api-error.ts';
import {
  rotationCondition,
  hasReachedRotationStep,
  rotateAuthorityPath,
  type RotationResponse,
  type RotationRequest,
  type PublicRotationState,
} from '../../api/cluster/authority.ts';
import { findCondition, isTrue } from '../../api/conditions.ts';
import { addDuration, DurationError } from '../../api/formats/duration.ts';
import type { Member } from '../../api/generated/member.ts';
import { clusters, members } from '../../api/generated/resources.ts';
import { clusterName } from '../../api/names.ts';
import { systemClock } from '../../base/clock.ts';
import { describeError } from '../../base/describe-error.ts';
import { confirm } from '../shared/ask.ts';
import { withCluster, type ClusterConnection } from '../shared/cluster-connection.ts';
import { findKubeconfigFiles } from '../shared/kubeconfig-files.ts';
import type { GlobalFlags } from '../program/flags.ts';
import { UsageError } from '../../base/usage-error.ts';
import { fetchAuthorities } from '../../membership/client/fetch-authorities.ts';
import { requestOnce } from '../../runtime/request.ts';
import { pollUntil } from '../../runtime/watch-until.ts';

export interface RotateFlags extends GlobalFlags {
  readonly endIn?: string;
  readonly now?: boolean;
  readonly cancel?: boolean;
  readonly again?: boolean;
  readonly yes?: boolean;
}

const timeoutMs = 300_000;
const lookMs = 15_000;
const lookEveryMs = 500;
const requestMs = 10_000;
const dayMs = 24 * 3_600_000;

/** Requests a CA rotation, and waits until every online member has reached the last step that is possible now. */
export async function rotateAuthority(flags: RotateFlags): Promise<void> {
  const request = readRequest(flags);
  const view = await withCluster(flags.kubeconfig, (connection) => begin(connection, request, flags));
  await waitUntilSettled(view, flags, request.action === 'begin' && request.endsInSeconds === 0);
}

function readRequest({ endIn, now = false, cancel = false }: RotateFlags): RotationRequest {
  const given = [endIn !== undefined && '--end-in', now && '--now', cancel && '--cancel'].filter(Boolean);
  if (given.length > 1) throw new UsageError(`${given.join(' and ')} cannot be used together`);
  if (cancel) return { action: 'cancel' };
  if (now) return { action: 'begin', endsInSeconds: 0 };
  return endIn === undefined ? { action: 'begin' } : { action: 'begin', endsInSeconds: readSeconds(endIn) };
}

function readSeconds(text: string): number {
  const nowMs = systemClock.now();
  try {
    const endMs = addDuration(nowMs, text);
    if (endMs !== undefined && endMs - nowMs <= 366 * dayMs) return Math.floor((endMs - nowMs) / 1_000);
  } catch (error) {
    if (!(error instanceof DurationError)) throw error;
    throw new UsageError(`--end-in: ${error.message}`);
  }
  throw new UsageError('--end-in: the old CA must expire within a year; write for example "30d"');
}

async function begin(
  connection: ClusterConnection,
  request: RotationRequest,
  flags: RotateFlags,
): Promise<PublicRotationState> {
  const before = await requestRotation(connection);
  if (request.action === 'begin' && flags.again !== true) refuseSoonAgain(before);
  if (request.action === 'begin' && request.endsInSeconds === 0 && flags.yes !== true) {
    await confirmOwnEnd(connection, before, flags);
  }
  const exchange = await requestRotation(connection, request);
  if (exchange === undefined) throw new Error('the cluster reports no CA rotation');
  if (before?.id === exchange.id)
    console.error(`Continuing the CA rotation that began at ${exchange.startedAt}.`);
  else console.error(`CA rotation started; the new CA is SHA-256 ${exchange.id}`);
  return exchange;
}

/** Refuses a rotation soon after the last one, so that repeating an interrupted command does not start a second rotation. */
function refuseSoonAgain(before: PublicRotationState | undefined): void {
  const finished = before?.step === 'Ended' ? before.finishedAt : undefined;
  if (finished === undefined || systemClock.now() - Date.parse(finished) >= dayMs) return;
  throw new UsageError(`the CA was already rotated at ${finished}; pass --again to rotate it again`);
}

/** A user who passes --now wants to revoke other logins, and may not realize that it revokes this kubeconfig too. */
async function confirmOwnEnd(
  connection: ClusterConnection,
  before: PublicRotationState | undefined,
  { kubeconfig }: RotateFlags,
): Promise<void> {
  const files = findKubeconfigFiles(kubeconfig, process.env);
  if (!(await endsWithFormer(connection, files, before))) return;
  console.error(
    'This immediately invalidates every login issued by the old CA, including that of ' +
      `${files.join(', ')}. To stay logged in, use the renewed admin.kubeconfig on a member, or omit ` +
      '--now.',
  );
  if (!(await confirm('Continue?', '--yes'))) throw new UsageError('nothing was changed');
}

/** Without `body`, only reads the rotation's progress. */
export async function requestRotation(
  { endpoint, signal }: ClusterConnection,
  body?: RotationRequest,
): Promise<PublicRotationState | undefined> {
  const path = rotateAuthorityPath;
  const asked =
    body === undefined ? ({ method: 'GET', path } as const) : ({ method: 'POST', path, body } as const);
  try {
    return (await requestOnce<RotationResponse>(endpoint, asked, requestMs, signal)).exchange;
  } catch (error) {
    if (isApiError(error, 'NotFound')) {
      throw new Error('the member that answered runs an earlier release, which cannot rotate the CA', {
        cause: error,
      });
    }
    throw error;
  }
}

interface Look {
  readonly view: PublicRotationState;
  /** The message of the Cluster's condition. */
  readonly message: string | undefined;
  /** Online members that have not reached the step yet. */
  readonly missing: readonly string[];
  readonly away: readonly string[];
}

/** Rereads the kubeconfig for each poll, because members renew their credentials meanwhile. */
export async function waitUntilSettled(
  begun: PublicRotationState,
  flags: GlobalFlags,
  isUrgent: boolean,
): Promise<void> {
  const endMs = performance.now() + timeoutMs;
  const told = { message: '', problem: `step ${begun.step}` };
  await pollUntil({}, lookEveryMs, async () => {
    try {
      const seen = await withCluster(flags.kubeconfig, look, lookMs);
      told.problem = describeLook(seen);
      report(told, seen.message);
      if (isSettled(seen, isUrgent)) {
        console.error(describeEnd(seen));
        return true;
      }
    } catch (error) {
      // The contacted member may be restarting, or the rotation may have revoked this login.
      if (isApiError(error, 'Unauthorized')) throw outdatedKubeconfigError(error);
      if (!isApiError(error)) throw error;
      told.problem = describeError(error);
      if (isUntrustedCertificateError(told.problem)) throw outdatedKubeconfigError(error);
    }
    if (performance.now() > endMs) {
      throw new Error(
        `not all online members have finished after ${timeoutMs / 1_000} s: ${told.problem}; the ` +
          'rotation continues, and "muster cluster show" shows its progress',
      );
    }
    return undefined;
  });
}

async function look(connection: ClusterConnection): Promise<Look> {
  const { clusterApi, signal } = connection;
  const view = await requestRotation(connection);
  if (view === undefined) throw new Error('the cluster reports no CA rotation');
  const cluster = await clusterApi.get(clusters, { name: clusterName }, signal);
  const { items } = await clusterApi.list(members, {}, signal);
  // A Member without an id is declared for a host that has not joined yet.
  const late = items.filter(
    (member) => member.status?.id !== undefined && !hasReachedRotationStep(member, view),
  );
  const namesOf = (some: readonly Member[]) => some.map(({ metadata }) => metadata.name);
  const said = findCondition(cluster?.status, rotationCondition);
  return {
    view,
    message: said?.message.includes(view.id) === true ? said.message : undefined,
    missing: namesOf(late.filter(({ status }) => isTrue(status, 'Online'))),
    away: namesOf(late.filter(({ status }) => !isTrue(status, 'Online'))),
  };
}

/** Whether all remaining work is waiting for a date or for an offline member. */
function isSettled({ view: { step, endsAt, finishedAt }, missing }: Look, isUrgent: boolean): boolean {
  if (finishedAt !== undefined) return true;
  if (missing.length > 0) return false;
  const isDue = isUrgent || systemClock.now() >= Date.parse(endsAt);
  return step === 'Ended' || step === 'Canceled' || (step === 'Signing' && !isDue);
}

function describeLook({ view, missing }: Look): string {
  return `step ${view.step}${missing.length === 0 ? '' : `, waiting for ${missing.join(', ')}`}`;
}

function describeEnd({ view: { step, endsAt }, away }: Look): string {
  const later = away.length === 0 ? '' : `\n${away.join(', ')}: will be updated when it is back.`;
  switch (step) {
    case 'Signing':
      return (
        `All running members sign with the new CA. The old CA is trusted until ${endsAt}: before then, ` +
        'renew kubeconfigs ("muster kubeconfig refresh"), logins ("muster auth add NAME --renew") and ' +
        `tokens. --now revokes it immediately, and --cancel rolls back.${later}`
      );
    case 'Ended':
      return `All running members trust only the new CA.${later}`;
    case 'Trusted':
    case 'Returning':
    case 'Canceled':
      return `Cancelled: all running members trust only the old CA.${later}`;
  }
}

function report(told: { message: string }, message: string | undefined): void {
  if (message === undefined || message === told.message) return;
  told.message = message;
  console.error(message);
}

export function isUntrustedCertificateError(problem: string): boolean {
  return /self[- ]signed certificate|unable to (get|verify)|certificate signature failure/i.test(problem);
}

export function outdatedKubeconfigError(cause: unknown): Error {
  const message =
    'this kubeconfig was issued by the old CA, which is no longer trusted; use admin.kubeconfig from ' +
    'a member, or get a new one with "muster auth add NAME --renew"';
  return new Error(message, { cause });
}

/** Whether the kubeconfig's login was issued by the old CA, and so ends with it. */
async function endsWithFormer(
  { endpoint, signal }: ClusterConnection,
  files: readonly string[],
  exchange: PublicRotationState | undefined,
): Promise<boolean> {
  if (files.some(isKeptByMember)) return false;
  const { certPem } = endpoint;
  if (exchange?.step !== 'Signing' || certPem === undefined) return true;
  const signing = (await fetchAuthorities(endpoint, systemClock, signal))?.certificates[0];
  return (
    signing === undefined || !new X509Certificate(certPem).verify(new X509Certificate(signing).publicKey)
  );
}

/** A member renews the kubeconfig in its own data directory, but no copy of it. */
function isKeptByMember(file: string): boolean {
  const isNamedSo = path.basename(file) === 'admin.kubeconfig';
  return isNamedSo && existsSync(path.join(path.dirname(file), 'config.json'));
}
