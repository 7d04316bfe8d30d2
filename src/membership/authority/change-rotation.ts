import { X509Certificate } from 'node:crypto';
import { apiError } from '../../api/api-error.ts';
import type { RotationStep } from '../../api/cluster/authority.ts';
import { formatTimestamp } from '../../api/formats/timestamp.ts';
import type { Clock } from '../../base/clock.ts';
import { createAuthority, type KeyedCertificate } from '../pki/certificates.ts';
import { createPrivateKeyPem } from '../pki/keys.ts';
import { isOpen, type CaRotation, type OpenRotation } from './rotation-record.ts';
import type { StoredRotation } from './stored-rotation.ts';

export interface ChangeRotationDeps {
  readonly record: StoredRotation;
  readonly authority: KeyedCertificate;
  readonly clock: Pick<Clock, 'now'>;
}

const mostConflicts = 5;
const defaultEndsInSeconds = 30 * 24 * 3_600;

/** Begins an exchange, or changes when one that goes on ends. */
export async function beginRotation(
  deps: ChangeRotationDeps,
  endsInSeconds: number | undefined,
  signal: AbortSignal,
): Promise<CaRotation> {
  const endsAt = (seconds: number): string => formatTimestamp(deps.clock.now() + seconds * 1_000);
  return change(
    deps,
    (stored) => {
      if (!isOpen(stored)) return foundNext(deps, stored, endsAt(endsInSeconds ?? defaultEndsInSeconds));
      if (stored.step === 'Trusted' || stored.step === 'Signing') {
        return endsInSeconds === undefined ? stored : { ...stored, endsAt: endsAt(endsInSeconds) };
      }
      // Whoever asks once more wants to see how far it is.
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

/** Goes back: what the new CA has signed so far will not count. */
export async function cancelRotation(deps: ChangeRotationDeps, signal: AbortSignal): Promise<CaRotation> {
  return change(
    deps,
    (stored) => {
      if (!isOpen(stored)) throw apiError('Conflict', 'no CA rotation is in progress');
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
 * An exchange in one step: from the moment in which a member hears of it only the new CA counts there. For keys
 * that somebody else has, also those of an exchange that goes on.
 */
export async function createImmediateRotation(
  deps: Pick<ChangeRotationDeps, 'authority' | 'clock'>,
): Promise<OpenRotation> {
  const next = await createNext(deps);
  return { ...next, step: 'Ended', endsAt: next.startedAt };
}

async function createNext({
  authority: { certPem, keyPem },
  clock,
}: Pick<ChangeRotationDeps, 'authority' | 'clock'>): Promise<Omit<OpenRotation, 'endsAt' | 'step'>> {
  // Under the same name: what tells the two apart is the identifier of the key, which each certificate carries.
  const id = /^CN=muster-(.+)$/.exec(new X509Certificate(certPem).subject)?.[1] ?? 'cluster';
  const newKey = createPrivateKeyPem();
  const newCert = await createAuthority(id, newKey, clock.now());
  const startedAt = formatTimestamp(clock.now());
  return { startedAt, formerCert: certPem, newCert, keys: { former: keyPem, new: newKey } };
}

/** Any member may write it: of several that do so at once the store takes one. */
async function change(
  { record }: ChangeRotationDeps,
  edit: (stored: CaRotation | undefined) => CaRotation | Promise<CaRotation>,
  signal: AbortSignal,
): Promise<CaRotation> {
  for (let conflicts = 0; conflicts < mostConflicts; conflicts += 1) {
    await record.refresh(signal);
    const { revision, exchange } = record.read();
    const next = await edit(exchange);
    if (next === exchange || (await record.write(next, { revision }, signal))) return next;
  }
  throw apiError('Conflict', 'the CA rotation was changed concurrently; try again');
}
