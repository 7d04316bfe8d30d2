import { createInterface } from 'node:readline/promises';
import { systemClock } from '../../base/clock.ts';
import { OperatorError } from '../../base/operator-error.ts';
import { readSecret } from '../../base/read-secret.ts';
import { fetchToken } from '../../membership/client/fetch-token.ts';
import { fetchFingerprint } from '../../membership/client/inspect-member.ts';
import { findNameProblem } from '../../api/cluster/member-name.ts';

export interface TrustFlags {
  readonly name?: string;
  readonly addressOfMember?: string;
  readonly fingerprint?: string;
}

/** Exchanges the trust password for a join token. The password is sent only to a server with the confirmed fingerprint. */
export async function fetchTokenForPassword({
  name,
  addressOfMember,
  fingerprint: given,
}: TrustFlags): Promise<string> {
  if (name === undefined || addressOfMember === undefined) {
    throw new OperatorError('joining with the trust password needs --name and --address-of-member');
  }
  const problem = findNameProblem(name);
  if (problem !== undefined) throw new OperatorError(problem);
  const fingerprint =
    given === undefined ? await confirmFingerprint(addressOfMember) : readFingerprint(given);
  const password = await readSecret('Cluster trust password');
  if (password === '') throw new OperatorError('there was no trust password on standard input');
  return fetchToken({ addressOfMember, fingerprint, name, password }, systemClock);
}

/** Accepts a fingerprint as other tools print it: in either case, with or without colons. */
function readFingerprint(text: string): string {
  const fingerprint = text.replaceAll(':', '').trim().toLowerCase();
  if (/^[0-9a-f]{64}$/.test(fingerprint)) return fingerprint;
  throw new OperatorError(
    'the fingerprint must be the SHA-256 of the cluster certificate in hex: "openssl x509 -in ' +
      'cluster.crt -noout -fingerprint -sha256" on a member prints it',
  );
}

export async function printFingerprint({ addressOfMember }: TrustFlags): Promise<void> {
  if (addressOfMember === undefined) throw new OperatorError('--show-fingerprint needs --address-of-member');
  console.log(await fetchFingerprint(addressOfMember, systemClock));
}

async function confirmFingerprint(address: string): Promise<string> {
  const shown = await fetchFingerprint(address, systemClock);
  console.error(`Cluster fingerprint: ${shown}`);
  console.error('You can compare it with that of cluster.crt in the data directory of any member.');
  if (!process.stdin.isTTY) {
    throw new OperatorError(
      `stdin is not a terminal: pass --fingerprint ${shown} if that is the right cluster`,
    );
  }
  using terminal = createInterface({ input: process.stdin, output: process.stderr });
  const answer = (
    await terminal.question('Is this the correct fingerprint? (yes/no/[fingerprint]) [default=no]: ')
  ).trim();
  if (answer === 'yes' || (answer.length > 3 && readFingerprint(answer) === shown)) return shown;
  throw new OperatorError('the fingerprint was not confirmed; nothing was sent');
}
