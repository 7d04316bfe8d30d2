import { findNameProblem } from '../../../api/cluster/member-name.ts';
import { UsageError } from '../../../base/usage-error.ts';
import { askForToken, findInitiator } from './find-initiator.ts';
import { interfaceAddressOf } from './interface-address.ts';
import { normalizePassphrase } from './passphrase.ts';

export interface DiscoverTokenOptions {
  /** The name of the new member. */
  readonly name: string;
  /** `host:port` of this host. */
  readonly address: string;
  readonly initiatorAddress?: string;
  /** How long to search for the other host, in seconds. */
  readonly lookupTimeout: number;
  readonly sessionTimeout: number;
  /** If absent, the user is prompted for it. */
  readonly passphrase?: string | undefined;
  /** The command that runs on the other host. */
  readonly initiatorCommand?: string;
  readonly askPassphrase: (question: string) => Promise<string>;
  readonly report: (line: string) => void;
}

/** Finds the host that runs "muster init --discover", asks it to admit this host, and returns the join token. */
export async function discoverToken(options: DiscoverTokenOptions): Promise<string> {
  const { name, address, initiatorAddress, lookupTimeout, sessionTimeout, askPassphrase, report } = options;
  const problem = findNameProblem(name);
  if (problem !== undefined) throw new UsageError(`${problem}; pass --name`);
  report(`Looking for "${options.initiatorCommand ?? 'muster init --discover'}" on the local network…`);
  const initiator = await findInitiator({
    host: interfaceAddressOf(address),
    timeoutMs: lookupTimeout * 1_000,
    ...(initiatorAddress === undefined ? {} : { initiatorAddress }),
  });
  report(`Found ${initiator.name} at ${initiator.address}.`);
  const passphrase =
    options.passphrase ?? normalizePassphrase(await askPassphrase('Passphrase shown there (four words)'));
  if (passphrase === undefined) throw new UsageError('a passphrase is four words of five letters each');
  report(`Waiting for ${initiator.name} to accept this host…`);
  return askForToken(initiator, { passphrase, name, address, timeoutMs: sessionTimeout * 1_000 });
}
