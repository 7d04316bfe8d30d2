import { dump } from 'js-yaml';
import path from 'node:path';
import { openEditor } from '../../../base/open-editor.ts';
import { writePeersFile } from '../../../consensus/membership/peers-file.ts';
import type { LogSummary } from '../../../consensus/recovery/read-log.ts';
import { readStandardInput, standardInput } from '../../../documents/read-text.ts';
import { writeConfig } from '../../../membership/files/config.ts';
import { editFileName } from '../../../membership/files/data-dir.ts';
import { OperatorError } from '../../../base/operator-error.ts';
import { printProgress } from '../../print-progress.ts';
import { replaceFile } from '../../../base/replace-file.ts';
import { confirmOrAbort, type ConfirmedFlags } from './confirm.ts';
import { evaluateEdit, type EditableMember, type AcceptedMemberEdit } from './member-edit.ts';
import { startNewClusterEpoch } from './new-epoch.ts';
import { requireNoReachableMember } from './recover.ts';
import { requireRaftLog, withStoppedMember, type StoppedMember, NoDatabaseError } from './stopped-member.ts';

/** Changes addresses and roles while the daemon is stopped. */
export async function editCluster({ dataDir, yes }: ConfirmedFlags): Promise<void> {
  // Read before locking: in "show | sed | edit" all start at once, and "show" needs the data directory's lock too.
  const given = process.stdin.isTTY ? undefined : await readStandardInput();
  await withStoppedMember(dataDir, async (member) => {
    const log = await readLog(member);
    const before = listMembers(member, log);
    const result = await askForEdit(before, log, given);
    if (result === undefined) {
      printProgress('nothing was changed');
      return;
    }
    if (result.areRolesChanged) await changeRoles(member, result.members, yes === true);
    else await changeAddresses(member, result.members);
    if (result.areAddressesChanged) await writeForOthers(member, result.members);
  });
}

/** Prints the document that `edit` opens in the editor. */
export async function showCluster({ dataDir }: Pick<ConfirmedFlags, 'dataDir'>): Promise<void> {
  await withStoppedMember(dataDir, async (member) => {
    const log = await readLog(member);
    process.stdout.write(formatEdit(listMembers(member, log), log));
  });
}

/** Returns an empty log for a spare, which has no copy of the database but may still need its addresses corrected. */
async function readLog(member: StoppedMember): Promise<LogSummary> {
  try {
    return await requireRaftLog(member);
  } catch (error) {
    if (error instanceof NoDatabaseError) {
      return { configuration: [], lastTerm: 0, lastIndex: 0 };
    }
    throw error;
  }
}

function listMembers({ peers }: StoppedMember, { configuration }: LogSummary): readonly EditableMember[] {
  const listed = peers.map(({ id, name, address }) => {
    const role = configuration.find((node) => node.id === id)?.role ?? 'spare';
    return { id, name, address, role };
  });
  // Every member must use the same order, because one member writes the edit file for the others.
  return listed.toSorted((left, right) => (left.id < right.id ? -1 : 1));
}

function formatEdit(members: readonly EditableMember[], { lastTerm, lastIndex }: LogSummary): string {
  return (
    `# Latest database entry on this member: term ${lastTerm}, index ${lastIndex}\n` +
    '# "address" may be changed while all daemons are stopped: this writes a file to apply on the ' +
    'other members.\n' +
    '# "role" may be changed (voter, stand-by, spare) on ONE member, the one with the highest term ' +
    'and index: it\n' +
    '# becomes the first member of a new epoch, and the others copy its database when they start.\n' +
    '# Save without changes to cancel.\n' +
    dump({ members })
  );
}

/** Reopens the editor with the user's text until it is valid. Standard input gets one attempt. Undefined if unchanged. */
async function askForEdit(
  before: readonly EditableMember[],
  log: LogSummary,
  given: string | undefined,
): Promise<AcceptedMemberEdit | undefined> {
  let draft = formatEdit(before, log);
  for (;;) {
    draft = given ?? (await openEditor(draft, process.env));
    const result = evaluateEdit(before, draft, given === undefined ? 'the edited text' : standardInput);
    if (result.kind === 'unchanged') return undefined;
    if (result.kind === 'edited') return result;
    if (given !== undefined) throw new OperatorError(result.problem);
    printProgress(result.problem);
    await confirmOrAbort('The editor opens again.', { operation: 'Cluster edit', yes: false });
  }
}

/** Raft identifies nodes by id, so an address change does not touch the database. */
async function changeAddresses(
  { dataDir, config, peers }: StoppedMember,
  members: readonly EditableMember[],
): Promise<void> {
  const addressOf = new Map(members.map(({ id, address }) => [id, address]));
  const edited = peers.map((peer) => {
    const address = addressOf.get(peer.id) ?? peer.address;
    return address === peer.address ? peer : { ...peer, address, isEdited: true as const };
  });
  await writePeersFile(dataDir.peers, edited);
  const address = addressOf.get(config.id) ?? config.address;
  await writeConfig(dataDir, {
    ...config,
    address,
    ...(address === config.address ? {} : { isMoved: true }),
  });
  printProgress('the addresses were changed on this member');
}

/** Writes the edit file for the other members. It omits roles, which a member without a database copy does not know. */
async function writeForOthers({ dataDir }: StoppedMember, members: readonly EditableMember[]): Promise<void> {
  const file = path.join(dataDir.root, editFileName);
  const command = `musterd cluster edit <${editFileName}`;
  const content = dump({ members: members.map(({ id, name, address }) => ({ id, name, address })) });
  await replaceFile(file, `# On every other member, with its daemon stopped: ${command}\n${content}`, 0o600);
  printProgress(`copy ${file} to every other member, and run this there before you start it: ${command}`);
}

async function changeRoles(
  member: StoppedMember,
  members: readonly EditableMember[],
  yes: boolean,
): Promise<void> {
  const { name, id } = member.config;
  await requireRaftLog(member);
  if (members.find((one) => one.id === id)?.role !== 'voter') {
    throw new OperatorError(`change roles on a member that will be a "voter"; ${name} would not be one`);
  }
  await requireNoReachableMember(member);
  await confirmOrAbort(
    `${name} becomes the first member of a new epoch. Do this on ONE member only. When the others ` +
      'start, they set their\n' +
      "data aside, copy this member's database, and get their roles automatically.\n",
    { operation: 'Cluster edit', yes },
  );
  const addressOf = new Map(members.map((one) => [one.name, one.address]));
  const edit = <T extends { readonly name: string; readonly address: string }>(peer: T): T => ({
    ...peer,
    address: addressOf.get(peer.name) ?? peer.address,
  });
  const { epoch, setAside } = await startNewClusterEpoch(member, edit);
  printProgress(`the cluster restarts from ${name}, in epoch ${epoch}; start its daemon now`);
  if (setAside !== undefined) printProgress(`the previous database is saved in ${setAside}`);
}
