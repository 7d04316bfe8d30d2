import { readFile } from 'node:fs/promises';
import { text } from 'node:stream/consumers';
import { decodeJoinToken, type JoinToken } from '../../api/formats/join-token.ts';
import { systemClock } from '../../base/clock.ts';
import { OperatorError } from '../../base/operator-error.ts';
import { readVersion } from '../../base/release-root.ts';
import { ignoreCodes } from '../../base/system-code-of.ts';
import { writePeersFile } from '../../consensus/membership/peers-file.ts';
import { fetchMemberConfigQuestions } from '../../membership/client/find-reachable-member.ts';
import type { MemberConfigEntry } from '../../membership/client/join-protocol.ts';
import type { KeyCredential } from '../../membership/client/pre-shared-key.ts';
import { describeDataDir, type DataDir } from '../../membership/files/data-dir.ts';
import { replaceFile } from '../../base/replace-file.ts';
import { removeMemberFiles, writeMemberFiles } from '../../membership/files/write-member.ts';
import { joinCluster } from '../../membership/joining/join-cluster.ts';
import { createPrivateKeyPem } from '../../membership/pki/keys.ts';
import { fetchJoinTicket } from '../../membership/preshared/fetch-join-ticket.ts';
import { readFeatureLevels } from '../feature-levels.ts';
import { printProgress } from '../print-progress.ts';
import { listenFlagsToConfig, prepareMember, type PrepareFlags } from './prepare.ts';

export interface HostFlags extends PrepareFlags {
  readonly memberConfig: readonly MemberConfigEntry[];
}

export interface JoinFlags extends HostFlags {
  readonly token: string;
}

/** Makes this host a member of the cluster that issued the token. */
export async function joinMember(flags: JoinFlags): Promise<void> {
  await joinWith(flags, await readToken(flags));
}

/** Makes this host a member of the cluster that has a Member with this name and this pre-shared key. */
export async function joinMemberWithKey(flags: HostFlags, credential: KeyCredential): Promise<void> {
  await joinWith(flags, credential);
}

async function joinWith(flags: HostFlags, credential: JoinToken | KeyCredential): Promise<void> {
  await prepareMember(flags, { mayHoldInstances: true }, async (dataDir) => {
    try {
      await join(dataDir, flags, credential);
    } catch (error) {
      // The key is kept, because a join whose response was lost can be repeated only with the same key.
      await removeMemberFiles(dataDir);
      throw error;
    }
  });
}

/** Prints as JSON the keys that `--member-config` accepts. Does not join, and writes nothing. */
export async function printMemberConfigKeys(flags: JoinFlags): Promise<void> {
  const token = await readToken(flags);
  const keyPem = await findKey(describeDataDir(flags.dataDir));
  const memberConfig = await fetchMemberConfigQuestions(
    { token, address: flags.address, keyPem, report: console.error },
    systemClock,
  );
  console.log(JSON.stringify({ serverName: token.serverName, memberConfig }));
}

async function readToken({ token }: JoinFlags): Promise<JoinToken> {
  return decodeJoinToken(token === '-' ? await text(process.stdin) : token);
}

async function join(
  dataDir: DataDir,
  flags: HostFlags,
  credential: JoinToken | KeyCredential,
): Promise<void> {
  const stop = new AbortController();
  const interrupt = (): void => stop.abort(new OperatorError('joining was interrupted'));
  process.once('SIGINT', interrupt).once('SIGTERM', interrupt);
  try {
    const { address, memberConfig } = flags;
    const keyPem = await ensureKey(dataDir);
    const host = { keyPem, clock: systemClock, report: printProgress };
    const token = 'key' in credential ? await fetchJoinTicket(credential, host, stop.signal) : credential;
    const release = { version: readVersion(), featureLevels: readFeatureLevels() };
    const { clusterId, id, authority, exchange, certPem, peers } = await joinCluster(
      { ...host, ...release, token, address, memberConfig },
      stop.signal,
    );
    const name = token.serverName;
    await writePeersFile(dataDir.peers, peers);
    const config = { clusterId, id, name, address, ...listenFlagsToConfig(flags) };
    const made = { config, authority, member: { certPem, keyPem } };
    await writeMemberFiles(dataDir, exchange === undefined ? made : { ...made, exchange }, systemClock);
    printProgress(`joined cluster ${clusterId} as ${name}`);
  } finally {
    process.off('SIGINT', interrupt).off('SIGTERM', interrupt);
  }
}

async function findKey({ memberKey }: DataDir): Promise<string | undefined> {
  return readFile(memberKey, 'utf8').catch(ignoreCodes('ENOENT'));
}

async function ensureKey(dataDir: DataDir): Promise<string> {
  const found = await findKey(dataDir);
  if (found !== undefined) return found;
  const keyPem = createPrivateKeyPem();
  await replaceFile(dataDir.memberKey, keyPem, 0o600);
  return keyPem;
}
