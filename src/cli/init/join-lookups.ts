import { decodeJoinToken, JoinTokenError } from '../../api/formats/join-token.ts';
import { describeError } from '../../base/describe-error.ts';
import type { FetchTokenOptions } from '../../membership/client/fetch-token.ts';
import { findNameProblem } from '../../api/cluster/member-name.ts';
import { UsageError } from '../../base/usage-error.ts';
import { checkAddress, withPort, type HostDefaults } from './addresses.ts';
import type { Prompter } from './prompter.ts';

/** Operations that contact another host without changing either. */
export interface JoinLookups {
  /** Returns the SHA-256 of the CA certificate of the member at this address. */
  readonly fetchFingerprint: (addressOfMember: string) => Promise<string>;
  /** Sends the trust password, and returns a join token. */
  readonly fetchToken: (request: FetchTokenOptions) => Promise<string>;
  /** Gets a join token from "muster init --discover" on another host. */
  readonly discoverToken: (name: string, address: string) => Promise<string>;
}

export interface AskForTokenDeps {
  readonly asker: Prompter;
  readonly host: HostDefaults;
  readonly ways: JoinLookups;
}

const maxAttempts = 3;

/**
 * Returns a join token, which every way of joining needs. The user pastes one, or it is fetched with the trust password
 * or by discovery.
 */
export async function askForJoinToken(deps: AskForTokenDeps, serverAddress: string): Promise<string> {
  const { asker, ways } = deps;
  asker.report(
    'Instead of a token, answer "password" to use the cluster\'s trust password, or "discover" to join',
  );
  asker.report('through a host on this network that runs "muster init --discover".');
  const answer = await asker.text('Please provide join token', { check: checkTokenOrWay });
  if (answer === 'password') return askWithPassword(deps);
  if (answer !== 'discover') return answer;
  const name = await askForName(deps);
  return tryAgain(asker, () => ways.discoverToken(name, serverAddress));
}

async function askWithPassword(deps: AskForTokenDeps): Promise<string> {
  const { asker, ways } = deps;
  const name = await askForName(deps);
  const { addressOfMember, shown } = await tryAgain(asker, async () => {
    const question = 'IP address or FQDN of an existing cluster member (may include port)';
    const address = withPort(await asker.text(question, { check: checkAddress }), 'the address');
    return { addressOfMember: address, shown: await ways.fetchFingerprint(address) };
  });
  asker.report(`Cluster fingerprint: ${shown}`);
  asker.report('You can compare it with that of cluster.crt in the data directory of any member.');
  const answer = await asker.text('Is this the correct fingerprint? (yes/no/[fingerprint])', {
    byDefault: 'no',
    check: (text) => checkFingerprint(text, shown),
  });
  if (answer === 'no') throw new UsageError('the fingerprint was not confirmed; nothing was sent');
  return tryAgain(asker, async () => {
    const password = await asker.secret('Cluster trust password');
    return ways.fetchToken({ name, addressOfMember, fingerprint: shown, password });
  });
}

function askForName({ asker, host }: AskForTokenDeps): Promise<string> {
  return asker.text('What member name should be used to identify this server in the cluster?', {
    byDefault: host.name,
    check: findNameProblem,
  });
}

/** Reports a failure and retries. The attempts are limited, because the other host counts wrong passwords too. */
async function tryAgain<T>(asker: Prompter, attempt: () => Promise<T>): Promise<T> {
  for (let left = maxAttempts - 1; left > 0; left -= 1) {
    try {
      return await attempt();
    } catch (error) {
      asker.report(`That failed: ${describeError(error)}`);
    }
  }
  return attempt();
}

function checkTokenOrWay(text: string): string | undefined {
  if (text === 'password' || text === 'discover') return undefined;
  try {
    decodeJoinToken(text);
    return undefined;
  } catch (error) {
    if (error instanceof JoinTokenError) return error.message;
    throw error;
  }
}

function checkFingerprint(text: string, shown: string): string | undefined {
  if (text === 'yes' || text === 'no') return undefined;
  const typed = text.replaceAll(':', '').toLowerCase();
  if (!/^[0-9a-f]{64}$/.test(typed)) return 'answer yes, no, or with the fingerprint itself';
  return typed === shown
    ? undefined
    : 'that fingerprint does not match this address: it belongs to another cluster, or the connection is being intercepted';
}
