import type { AcmeSettings } from '../../api/cluster/acme.ts';
import type { ConditionText } from '../../api/conditions.ts';
import { formatTimestamp } from '../../api/formats/timestamp.ts';
import type { Cluster } from '../../api/generated/cluster.ts';

export type AcmeStatus = NonNullable<NonNullable<Cluster['status']>['acme']>;

/** The stored certificate. */
export interface StoredCertificate {
  readonly domains: readonly string[];
  readonly directoryURL: string;
  readonly validFromMs: number;
  readonly expiresMs: number;
}

export interface AcmePlanInputs {
  readonly settings: AcmeSettings;
  /** A digest of the ACME settings. */
  readonly digest: string;
  readonly held: StoredCertificate | undefined;
  readonly status: AcmeStatus | undefined;
  readonly nowMs: number;
}

/** The Cluster's ACME status. Without a condition, the existing one stays. */
export interface AcmeReport {
  readonly status: AcmeStatus;
  readonly conditionText?: ConditionText;
}

export type AcmePlan =
  | { readonly kind: 'off' }
  /** The report is stored before the CA is contacted, so that after a leader crash the next leader does not retry at once. */
  | (AcmeReport & { readonly kind: 'order' })
  | (AcmeReport & { readonly kind: 'rest'; readonly untilMs: number });

const minuteMs = 60_000;
const hourMs = 3_600_000;
// Attempts after 0, 3, 9, 21 and 45 minutes: Let's Encrypt allows five failed ones an hour.
const pause = { firstMs: 3 * minuteMs, longestMs: 6 * hourMs };
// The longest rate limit of Let's Encrypt lasts a week. A longer requested delay is capped to that.
const longestLimitMs = 7 * 24 * hourMs;

export function planAcme(world: AcmePlanInputs): AcmePlan {
  const { settings, held, nowMs } = world;
  const { domains, directoryURL, agreeToTerms } = settings;
  if (domains.length === 0) return { kind: 'off' };
  const expiresAt = held && formatTimestamp(held.expiresMs);
  if (!agreeToTerms) {
    const message = `read the terms of service of ${directoryURL}, and set spec.acme.agreeToTerms if you agree`;
    return {
      kind: 'rest',
      untilMs: Infinity,
      status: { expiresAt },
      conditionText: { status: 'False', reason: 'TermsNotAgreed', message },
    };
  }
  const isFitting = held?.directoryURL === directoryURL && held.domains.join() === domains.join();
  if (isFitting && nowMs < renewalMs(held)) {
    const untilMs = renewalMs(held);
    const message = `the certificate for ${domains.join(', ')} is valid until ${expiresAt}`;
    return {
      kind: 'rest',
      untilMs,
      status: { expiresAt, nextAttemptAt: formatTimestamp(untilMs) },
      conditionText: { status: 'True', reason: 'Issued', message },
    };
  }
  return planAttempt(world, { expiresAt, isRenewal: isFitting });
}

function planAttempt(
  { settings: { domains, directoryURL }, digest, status = {}, nowMs }: AcmePlanInputs,
  { expiresAt, isRenewal }: { readonly expiresAt: string | undefined; readonly isRenewal: boolean },
): AcmePlan {
  const isSame = status.settings === digest;
  const untilMs =
    isSame || status.limitedBy === directoryURL ? Date.parse(status.nextAttemptAt ?? '') : nowMs;
  if (nowMs < untilMs) return { kind: 'rest', untilMs, status };
  const attempts = (isSame ? (status.attempts ?? 0) : 0) + 1;
  const nextAttemptAt = formatTimestamp(
    nowMs + Math.min(pause.firstMs * 2 ** (attempts - 1), pause.longestMs),
  );
  const next = { expiresAt, attempts, nextAttemptAt, settings: digest };
  // The condition is left unchanged during a renewal, because the current certificate is as valid as before.
  if (isRenewal || attempts > 1) return { kind: 'order', status: next };
  return {
    kind: 'order',
    status: next,
    conditionText: {
      status: 'False',
      reason: 'Ordering',
      message: `requesting a certificate from ${directoryURL} for ${domains.join(', ')}`,
    },
  };
}

export function renewalMs({
  validFromMs,
  expiresMs,
}: Pick<StoredCertificate, 'expiresMs' | 'validFromMs'>): number {
  return expiresMs - (expiresMs - validFromMs) / 3;
}

export interface AcmeFailure {
  readonly problem: string;
  /** Set if the CA has requested a delay. */
  readonly retryAfterMs?: number | undefined;
}

/** Returns the report for a failed order. `status` is the status that was stored for that order. */
export function reportFailure(
  status: AcmeStatus,
  { problem, retryAfterMs }: AcmeFailure,
  directoryURL: string,
  nowMs: number,
): Required<AcmeReport> {
  const ownMs = Date.parse(status.nextAttemptAt ?? '');
  const nextAttemptAt = formatTimestamp(Math.max(ownMs, nowMs + Math.min(retryAfterMs ?? 0, longestLimitMs)));
  const left =
    status.expiresAt === undefined ? '' : `; the current certificate expires at ${status.expiresAt}`;
  const isLimited = retryAfterMs !== undefined;
  return {
    status: { ...status, nextAttemptAt, ...(isLimited ? { limitedBy: directoryURL } : {}) },
    conditionText: {
      status: 'False',
      reason: isLimited ? 'RateLimited' : 'OrderFailed',
      message: `${problem}; next attempt at ${nextAttemptAt}${left}`,
    },
  };
}
