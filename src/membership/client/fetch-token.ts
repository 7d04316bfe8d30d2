import type { Clock } from '../../base/clock.ts';
import { createDeadline } from '../../base/deadline.ts';
import { describeError } from '../../base/describe-error.ts';
import { OperatorError } from '../../base/operator-error.ts';
import { pause } from '../../runtime/backoff.ts';
import { createSelfSignedCertificate } from '../pki/certificates.ts';
import { createPrivateKeyPem } from '../pki/keys.ts';
import { fetchAuthority } from './inspect-member.ts';
import { tryPostToMember } from './post-to-member.ts';

export const trustPath = '/muster/v1/trust';

/** The request of a host that has the trust password and has verified the cluster's fingerprint. */
export interface TrustRequest {
  readonly name: string;
  readonly password: string;
}

export interface TrustResponse {
  /** The token, as "muster cluster add" prints it. */
  readonly token: string;
}

export interface FetchTokenOptions extends TrustRequest {
  /** `host:port` of any member. */
  readonly addressOfMember: string;
  /** SHA-256 of the cluster CA's certificate. */
  readonly fingerprint: string;
}

const limits = { connectMs: 5_000, replyMs: 30_000 };
const timeoutMs = 30_000;
const retryMs = 1_000;

/** Exchanges the trust password for a join token. The password is sent only to servers that match the fingerprint. */
export async function fetchToken(
  { addressOfMember, fingerprint, name, password }: FetchTokenOptions,
  clock: Clock,
): Promise<string> {
  using deadline = createDeadline(clock, timeoutMs, 'requesting a join token');
  const { signal } = deadline;
  const caPem = await fetchAuthority(addressOfMember, fingerprint, { clock, signal }).catch(
    (error: unknown) => {
      throw new OperatorError(`cannot connect to ${addressOfMember}: ${describeError(error)}`);
    },
  );
  if (caPem === undefined) {
    throw new OperatorError(
      `${addressOfMember} presents a certificate that does not match the fingerprint ${fingerprint}`,
    );
  }
  const keyPem = createPrivateKeyPem();
  const certPem = await createSelfSignedCertificate(keyPem, name, clock.now());
  const credentials = { authorities: [caPem], certPem, keyPem };
  const content: TrustRequest = { name, password };
  let address = addressOfMember;
  let problem = 'no member responded';
  while (!signal.aborted) {
    const reply = await tryPostToMember({ address, path: trustPath, content }, credentials, limits, signal);
    if (reply.code === 200) return (reply.body as unknown as TrustResponse).token; // sent by a member that matches the fingerprint
    problem = reply.message;
    if (reply.leaderAddress !== undefined && reply.leaderAddress !== address) {
      address = reply.leaderAddress;
      continue;
    }
    if (reply.code < 500 && reply.code !== 307) throw new OperatorError(`the cluster refused: ${problem}`);
    await pause(clock, retryMs, signal);
  }
  throw new OperatorError(`no member issued a token within ${timeoutMs / 1_000} s: ${problem}`);
}
