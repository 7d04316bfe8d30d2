import { X509Certificate } from 'node:crypto';
import { apiError } from '../../api/api-error.ts';
import type { RotationStep } from '../../api/cluster/authority.ts';
import { formatTimestamp } from '../../api/formats/timestamp.ts';
import { type Clock, nowLowerBound, nowUpperBound } from '../../base/clock.ts';
import { createAuthority, type KeyedCertificate } from '../pki/certificates.ts';
import { createPrivateKeyPem } from '../pki/keys.ts';
import { isRotationUnfinished, type CaRotation, type UnfinishedRotation } from './rotation-record.ts';
import type { StoredRotation } from './stored-rotation.ts';

export interface ChangeRotationDeps {
  readonly record: StoredRotation;
  readonly authority: KeyedCertificate;
  readonly clock: Pick<Clock, 'now'>;
}

const maxConflicts = 5;
const defaultEndsInSeconds = 30 * 24 * 3_600;

/** Starts a CA rotation, or changes the end time of the one in progress. */
export async function beginRotation(
  deps: ChangeRotationDeps,
  endsInSeconds: number | undefined,
  signal: AbortSignal,
): Promise<CaRotation> {
  const endsAt = (seconds: number): string => formatTimestamp(nowUpperBound(deps.clock) + seconds * 1_000);
  return change(
    deps,
    (stored) => {
      if (!isRotationUnfinished(stored))
        return foundNext(deps, stored, endsAt(endsInSeconds ?? defaultEndsInSeconds));
      if (stored.step === 'Trusted' || stored.step === 'Signing') {
        return endsInSeconds === undefined ? stored : { ...stored, endsAt: endsAt(endsInSeconds) };
      }
      // Repeating the request for a rotation that has ended changes nothing, and returns its progress.
      if (stored.step === 'Ended' && endsInSeconds === undefined) return stored;
      throw apiError('Conflict', `the last CA rotation has not finished: ${describeOpen(stored.step)}`);
    },
    signal,
  );
}

function describeOpen(step: RotationStep): string {
  return step === 'Ended'
    ? 'a member is missing; bring it back, or remove it ("muster cluster show" shows which)'
    : 'it was cancelled, and members are rolling back';
}

/** Rolls the rotation back. Certificates that the new CA has signed become invalid. */
export async function cancelRotation(deps: ChangeRotationDeps, signal: AbortSignal): Promise<CaRotation> {
  return change(
    deps,
    (stored) => {
      if (!isRotationUnfinished(stored)) throw apiError('Conflict', 'no CA rotation is in progress');
      if (stored.step === 'Ended') {
        throw apiError('Conflict', 'the old CA is no longer trusted, so the rotation cannot be cancelled');
      }
      return stored.step === 'Trusted' || stored.step === 'Signing'
        ? { ...stored, step: 'Returning' }
        : stored;
    },
    signal,
  );
}

async function foundNext(
  { authority, clock }: ChangeRotationDeps,
  stored: CaRotation | undefined,
  endsAt: string,
): Promise<CaRotation> {
  const { certPem, keyPem } = authority;
  const own = new X509Certificate(certPem);
  const agreed = stored?.step === 'Ended' ? stored.newCert : stored?.formerCert;
  if (agreed !== undefined && !new X509Certificate(agreed).publicKey.equals(own.publicKey)) {
    throw apiError('ServiceUnavailable', 'this member has not finished the last CA rotation', {
      retryAfterSeconds: 1,
    });
  }
  return { ...(await createNext({ authority: { certPem, keyPem }, clock })), step: 'Trusted', endsAt };
}

/**
 * Creates a one-step rotation: each member trusts only the new CA as soon as it sees the record. Used when keys have
 * leaked, including those of a rotation in progress.
 */
export async function createImmediateRotation(
  deps: Pick<ChangeRotationDeps, 'authority' | 'clock'>,
): Promise<UnfinishedRotation> {
  const next = await createNext(deps);
  return { ...next, step: 'Ended', endsAt: next.startedAt };
}

async function createNext({
  authority: { certPem, keyPem },
  clock,
}: Pick<ChangeRotationDeps, 'authority' | 'clock'>): Promise<Omit<UnfinishedRotation, 'endsAt' | 'step'>> {
  // Keep the subject. The two CAs are distinguished by the key identifier in each certificate.
  const id = /^CN=muster-(.+)$/.exec(new X509Certificate(certPem).subject)?.[1] ?? 'cluster';
  const newKey = createPrivateKeyPem();
  const newCert = await createAuthority(id, newKey, nowLowerBound(clock));
  const startedAt = formatTimestamp(clock.now());
  return { startedAt, formerCert: certPem, newCert, keys: { former: keyPem, new: newKey } };
}

/** Updates the rotation record. Any member may write it, so the write is conditional and is retried on conflict. */
async function change(
  { record }: ChangeRotationDeps,
  edit: (stored: CaRotation | undefined) => CaRotation | Promise<CaRotation>,
  signal: AbortSignal,
): Promise<CaRotation> {
  for (let conflicts = 0; conflicts < maxConflicts; conflicts += 1) {
    await record.refresh(signal);
    const { revision, exchange } = record.read();
    const next = await edit(exchange);
    if (next === exchange || (await record.write(next, { revision }, signal))) return next;
  }
  throw apiError('Conflict', 'the CA rotation was changed concurrently; try again');
}
