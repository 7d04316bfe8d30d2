import { createSecureContext } from 'node:tls';
import type { JoinToken } from '../../api/formats/join-token.ts';
import type { Clock } from '../../base/clock.ts';
import { OperatorError } from '../../base/operator-error.ts';
import type { KeyCredential } from '../client/pre-shared-key.ts';
import { createSelfSignedCertificate } from '../pki/certificates.ts';
import { requestWithKey } from './request-with-key.ts';

interface TicketRequester {
  /** The host's own private key. The ticket is valid only with it. */
  readonly keyPem: string;
  readonly clock: Clock;
  readonly report: (progress: string) => void;
}

const retryMs = 1_000;
const longestRetryMs = 5_000;

/**
 * Proves the key to the cluster, and returns its ticket in the form of a join token. Retries, because the cluster, the
 * Member or its Secret may not exist yet.
 */
export async function fetchJoinTicket(
  { key, name, addressOfMember: address, waitSeconds }: KeyCredential,
  { keyPem, clock, report }: TicketRequester,
  signal: AbortSignal,
): Promise<JoinToken> {
  const cert = await createSelfSignedCertificate(keyPem, name, clock.now());
  const context = createSecureContext({ cert, key: keyPem });
  const endMs = clock.monotonicMs() + waitSeconds * 1_000;
  const reported = new Set<string>();
  for (let tries = 1; ; tries += 1) {
    const request = { address, key, purpose: 'join' as const, content: { name }, context };
    const reply = await requestWithKey(request, clock, signal);
    if (reply.kind === 'accepted') {
      const fingerprint = String(reply.content['fingerprint']);
      const secret = String(reply.content['ticket']);
      return { serverName: name, fingerprint, addresses: [address], secret, expiresAt: '' };
    }
    if (reply.kind === 'refused') throw new OperatorError(`the cluster refused: ${reply.message}`);
    const problem =
      reply.kind === 'unreachable'
        ? `cannot connect to ${address}: ${reply.message}`
        : `${address} did not accept the key for ${name} (${reply.message}); check the condition Joined of Member ${name}`;
    const leftMs = endMs - clock.monotonicMs();
    if (leftMs <= 0) throw new OperatorError(`gave up after ${waitSeconds} s: ${problem}`);
    if (!reported.has(reply.kind)) report(`${problem}; retrying for up to ${Math.ceil(leftMs / 1_000)} s`);
    reported.add(reply.kind);
    await clock.sleep(Math.min(retryMs * tries, longestRetryMs, leftMs), signal);
  }
}
