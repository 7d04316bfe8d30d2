import { existsSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { decodeJoinToken } from '../../api/formats/join-token.ts';
import { printSecret } from '../../base/print-secret.ts';
import { systemClock } from '../../base/clock.ts';
import { refuseLockedDataDir } from '../../base/encryption/explain-lock.ts';
import { findNonRootUserProblem } from '../../base/find-non-root-user-problem.ts';
import { fetchMemberConfigQuestions } from '../../membership/client/find-reachable-member.ts';
import { fetchToken } from '../../membership/client/fetch-token.ts';
import { fetchFingerprint } from '../../membership/client/inspect-member.ts';
import { interfaceAddressOf } from '../shared/discovery/interface-address.ts';
import { checkAddress, withPort } from './addresses.ts';
import { applyInitPlan, nameOf } from './apply-init-plan.ts';
import { findDaemon, validateOffline } from './daemon.ts';
import type { Prompter } from './prompter.ts';
import { detectHost, detectResources } from './detect-host.ts';
import { findListeningProblem } from './find-listening-problem.ts';
import { formatPreseed } from './format-preseed.ts';
import { readGitFlags, type GitFlags, type GitOptions } from './git/git-options.ts';
import { planRepository, type RepositoryPlan } from './git/plan-repository.ts';
import { readGitKeys } from './git/read-git-keys.ts';
import { startRepository } from './git/start-repository.ts';
import { promptForPlan } from './prompt-for-plan.ts';
import type { JoinLookups } from './join-lookups.ts';
import { parsePreseed } from './parse-preseed.ts';
import { planInit, type BootstrapPlan, type InitPlan } from './plan.ts';
import { emptyPreseed, type Preseed } from './preseed.ts';
import { readExistingMember } from './read-existing-member.ts';
import { surveyHost } from './survey-host.ts';
import { openTerminalPrompter } from './terminal-prompter.ts';
import { readStandardInput, readTextFile, standardInput } from '../../documents/read-text.ts';
import { printNote } from '../shared/forms/read-input.ts';
import { readFileArgument } from '../shared/read-file-argument.ts';
import { UsageError } from '../../base/usage-error.ts';

export interface InitFlags extends GitFlags {
  readonly dataDir: string;
  readonly name?: string;
  readonly address?: string;
  readonly gitTimeout?: number;
  /** A file, or "-" for standard input. */
  readonly preseed?: string;
  readonly discover?: true;
  /** The number of hosts to wait for. */
  readonly expect?: number;
  /** Admit hosts that know the passphrase without asking. */
  readonly yes?: true;
  readonly sessionTimeout: number;
}

const defaultGitTimeoutSeconds = 600;

/** Makes this host a member of a new or an existing cluster. */
export async function initHost(flags: InitFlags): Promise<void> {
  const userProblem = findNonRootUserProblem('muster init');
  if (userProblem !== undefined) throw new UsageError(userProblem);
  const { dataDir } = flags;
  await refuseLockedDataDir(dataDir);
  const daemon = findDaemon();
  const host = detectHost();
  const report: (line: string) => void = console.error;
  const notes = new Set<string>();
  const note = (text: string): void => void notes.add(text);
  const isNew = flags.preseed !== undefined && readExistingMember(dataDir) === undefined;
  const options = { validate: validateOffline, note, newHost: isNew ? detectResources() : undefined };
  const existing = planForExistingMember(flags);
  const preseed = existing === undefined ? await readPreseed(flags) : emptyPreseed;
  const plan = existing ?? planInit(preseed, host, options);
  const repository = await prepareRepository(flags, preseed.git, plan);
  if (flags.discover === true && flags.yes !== true && !process.stdin.isTTY) {
    throw new UsageError('stdin is not a terminal, so joining hosts cannot be confirmed: pass --yes');
  }
  for (const text of notes) printNote(text);
  const timeoutSeconds = flags.gitTimeout ?? defaultGitTimeoutSeconds;
  const finish = async (kubeconfig: string): Promise<void> => {
    if (repository !== undefined) await startRepository(repository, { kubeconfig, timeoutSeconds, report });
  };
  await applyInitPlan(plan, { daemon, dataDir, report, finish });
  if (flags.discover !== true) return;
  const { openJoinSession } = await import('../shared/discovery/open-session.ts');
  await openJoinSession({
    kubeconfig: path.join(dataDir, 'admin.kubeconfig'),
    name: nameOf(plan),
    host: interfaceAddressOf(plan.address),
    timeoutSeconds: flags.sessionTimeout,
    expected: flags.expect,
    isUnasked: flags.yes === true,
    report,
  });
}

/** Reads and checks the repository's keys. Returns undefined if neither the flags nor the preseed name a repository. */
async function prepareRepository(
  flags: InitFlags,
  ofPreseed: GitOptions | undefined,
  plan: InitPlan,
): Promise<RepositoryPlan | undefined> {
  const ofFlags = readGitFlags(flags);
  if (ofFlags !== undefined && ofPreseed !== undefined)
    throw new UsageError('give the repository with --git-url or in the section git of the preseed, not both');
  const options = ofFlags ?? ofPreseed;
  if (options === undefined) {
    if (flags.gitTimeout !== undefined) throw new UsageError('--git-timeout needs a repository');
    return undefined;
  }
  if (plan.kind === 'join')
    throw new UsageError('a joining host takes no repository; give it only to the first member');
  return planRepository(options, await readGitKeys(options), validateOffline);
}

/** A host that is already a member is asked no questions, because its answers would be ignored. */
export function planForExistingMember(
  flags: Pick<InitFlags, 'address' | 'dataDir' | 'name' | 'preseed'>,
): BootstrapPlan | undefined {
  const { dataDir, preseed } = flags;
  const held = preseed === undefined ? readExistingMember(dataDir) : undefined;
  if (held === undefined) return undefined;
  const { name, address } = held;
  if (flags.address !== undefined && readAddressFlag(flags.address) !== address)
    throw new UsageError(`this host is already the member ${name} at ${address}, not at ${flags.address}`);
  // `applyInitPlan` refuses another name.
  return { kind: 'bootstrap', name: flags.name ?? name, address, clientAddresses: [], objects: [] };
}

function readAddressFlag(address: string): string {
  const problem = checkAddress(address);
  if (problem !== undefined) throw new UsageError(`--address: ${problem}`);
  return withPort(address, '--address');
}

function buildPreseedFromFlags({ name, address }: InitFlags): Preseed {
  return {
    ...emptyPreseed,
    ...(address !== undefined && { config: { 'cluster.https_address': readAddressFlag(address) } }),
    ...(name !== undefined && { cluster: { enabled: true, serverName: name, memberConfig: [] } }),
  };
}

async function readPreseed(flags: InitFlags): Promise<Preseed> {
  const { dataDir, preseed } = flags;
  if (preseed === '-') return withCertificate(parsePreseed(await readStandardInput(), standardInput));
  if (preseed !== undefined) return withCertificate(parsePreseed(await readTextFile(preseed), preseed));
  if ((readGitFlags(flags) ?? flags.name ?? flags.address) !== undefined) return buildPreseedFromFlags(flags);
  if (!process.stdin.isTTY) {
    throw new UsageError('stdin is not a terminal: pass --preseed FILE, or "--preseed -" for standard input');
  }
  using asker = openTerminalPrompter();
  const answers = await promptForPlan({
    survey: await surveyHost(dataDir),
    asker,
    host: detectHost(),
    findListeningProblem,
    ways: describeWays(asker),
    lookUpQuestions: (token, address) =>
      fetchMemberConfigQuestions(
        { token: decodeJoinToken(token), address, keyPem: readMemberKey(dataDir), report: console.error },
        systemClock,
      ),
  });
  if (await asker.yesNo('Would you like a YAML preseed with these answers to be printed?', false)) {
    printSecret(formatPreseed(answers));
  }
  return answers;
}

/** Returns undefined if this host has not tried to join yet. */
function readMemberKey(dataDir: string): string | undefined {
  const file = path.join(dataDir, 'member.key');
  return existsSync(file) ? readFileSync(file, 'utf8') : undefined;
}

const discovery = { lookupTimeout: 60, sessionTimeout: 3_600 };

function describeWays(asker: Prompter): JoinLookups {
  return {
    fetchFingerprint: (addressOfMember) => fetchFingerprint(addressOfMember, systemClock),
    fetchToken: (request) => fetchToken(request, systemClock),
    async discoverToken(name, address) {
      const { discoverToken } = await import('../shared/discovery/discover-token.ts');
      const askPassphrase = (question: string): Promise<string> => asker.secret(question);
      return discoverToken({
        ...discovery,
        name,
        address,
        askPassphrase,
        report: (line) => asker.report(line),
      });
    },
  };
}

async function withCertificate(preseed: Preseed): Promise<Preseed> {
  const { cluster } = preseed;
  const file = cluster?.clusterCertificatePath;
  if (cluster === undefined || file === undefined || cluster.clusterCertificate !== undefined) return preseed;
  const problem = `preseed: cannot read cluster.cluster_certificate_path ${file}`;
  return { ...preseed, cluster: { ...cluster, clusterCertificate: await readFileArgument(file, problem) } };
}
