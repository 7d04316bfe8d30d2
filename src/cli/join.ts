import { decodeJoinToken, suggestNewToken, type JoinToken } from '../api/formats/join-token.ts';
import { findNonRootUserProblem } from '../base/find-non-root-user-problem.ts';
import { readSecret } from '../base/read-secret.ts';
import type { MemberConfigEntry } from '../membership/client/join-protocol.ts';
import { readKeyFile } from '../membership/client/pre-shared-key.ts';
import { discoverToken } from './shared/discovery/discover-token.ts';
import { withPort } from './init/addresses.ts';
import { applyInitPlan } from './init/apply-init-plan.ts';
import { findDaemon } from './init/daemon.ts';
import { detectHost } from './init/detect-host.ts';
import type { JoinPlan } from './init/plan.ts';
import { UsageError } from '../base/usage-error.ts';

export interface JoinFlags {
  readonly dataDir: string;
  readonly discover?: true;
  readonly token?: string;
  readonly keyFile?: string;
  readonly addressOfMember?: string;
  readonly wait: number;
  readonly memberConfig: readonly MemberConfigEntry[];
  readonly name?: string;
  readonly address?: string;
  readonly initiatorAddress?: string;
  readonly lookupTimeout: number;
  readonly sessionTimeout: number;
}

/** Joins this host to a cluster, with a token, a pre-shared key, or the passphrase that "muster init --discover" shows. */
export async function joinHost(flags: JoinFlags): Promise<void> {
  const userProblem = findNonRootUserProblem('muster join');
  if (userProblem !== undefined) throw new UsageError(userProblem);
  const { dataDir, discover = false, token, keyFile, addressOfMember, memberConfig } = flags;
  if ((keyFile === undefined) !== (addressOfMember === undefined))
    throw new UsageError('pass --key-file FILE and --address-of-member HOST:PORT together');
  if (keyFile === undefined && discover === (token !== undefined))
    throw new UsageError('pass either --discover or --token TOKEN, or --key-file FILE');
  if (token !== undefined) refuseOtherName(decodeJoinToken(token), flags.name);
  const detected = detectHost();
  const address = withPort(flags.address ?? detected.address, '--address');
  const name = flags.name ?? detected.name;
  const report: (line: string) => void = console.error;
  const by = (await readKeyFlags(flags, name)) ?? {
    token: token ?? (await discoverToken({ ...flags, name, address, report, askPassphrase: readSecret })),
  };
  await applyInitPlan({ kind: 'join', by, address, memberConfig }, { daemon: findDaemon(), dataDir, report });
}

async function readKeyFlags(
  { keyFile, addressOfMember, wait: waitSeconds }: JoinFlags,
  name: string,
): Promise<JoinPlan['by'] | undefined> {
  if (keyFile === undefined || addressOfMember === undefined) return undefined;
  const member = withPort(addressOfMember, '--address-of-member');
  return { key: await readKeyFile(keyFile), name, addressOfMember: member, waitSeconds };
}

function refuseOtherName(token: JoinToken, wanted = token.serverName): void {
  const { serverName: granted } = token;
  if (wanted === granted) return;
  throw new UsageError(
    `this token is for member ${granted}, not ${wanted}; omit --name, or create a token with "${suggestNewToken({ ...token, serverName: wanted })}" on a member`,
  );
}
