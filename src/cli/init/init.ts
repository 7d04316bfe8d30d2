import { existsSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { decodeJoinToken } from '../../api/formats/join-token.ts';
import { systemClock } from '../../base/clock.ts';
import { refuseLockedDataDir } from '../../base/encryption/explain-lock.ts';
import { findNonRootUserProblem } from '../../base/find-non-root-user-problem.ts';
import { fetchMemberConfigQuestions } from '../../membership/client/find-reachable-member.ts';
import { fetchToken } from '../../membership/client/fetch-token.ts';
import { fetchFingerprint } from '../../membership/client/inspect-member.ts';
import { interfaceAddressOf } from '../shared/discovery/interface-address.ts';
import { applyInitPlan, nameOf } from './apply-init-plan.ts';
import { findDaemon, validateOffline } from './daemon.ts';
import type { Prompter } from './prompter.ts';
import { detectHost, detectResources } from './detect-host.ts';
import { findListeningProblem } from './find-listening-problem.ts';
import { formatPreseed } from './format-preseed.ts';
import { promptForPlan } from './prompt-for-plan.ts';
import type { JoinLookups } from './join-lookups.ts';
import { parsePreseed } from './parse-preseed.ts';
import { planInit, type BootstrapPlan } from './plan.ts';
import type { Preseed } from './preseed.ts';
import { readExistingMember } from './read-existing-member.ts';
import { surveyHost } from './survey-host.ts';
import { openTerminalPrompter } from './terminal-prompter.ts';
import { readStandardInput, readTextFile, standardInput } from '../../documents/read-text.ts';
import { printNote } from '../shared/forms/read-input.ts';
import { readFileArgument } from '../shared/read-file-argument.ts';
import { UsageError } from '../../base/usage-error.ts';

export interface InitFlags {
  readonly dataDir: string;
  /** A file, or "-" for standard input. */
  readonly preseed?: string;
  readonly discover?: true;
  /** The number of hosts to wait for. */
  readonly expect?: number;
  /** Admit hosts that know the passphrase without asking. */
  readonly yes?: true;
  readonly sessionTimeout: number;
}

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
  const plan = planForExistingMember(flags) ?? planInit(await readPreseed(flags), host, options);
  if (flags.discover === true && flags.yes !== true && !process.stdin.isTTY) {
    throw new UsageError('stdin is not a terminal, so joining hosts cannot be confirmed: pass --yes');
  }
  for (const text of notes) printNote(text);
  await applyInitPlan(plan, { daemon, dataDir, report });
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

/** A host that is already a member is asked no questions, because its answers would be ignored. */
export function planForExistingMember({
  dataDir,
  preseed,
}: Pick<InitFlags, 'dataDir' | 'preseed'>): BootstrapPlan | undefined {
  const held = preseed === undefined ? readExistingMember(dataDir) : undefined;
  if (held === undefined) return undefined;
  const { name, address } = held;
  return { kind: 'bootstrap', name, address, clientAddresses: [], objects: [] };
}

async function readPreseed({ dataDir, preseed }: InitFlags): Promise<Preseed> {
  if (preseed === '-') return withCertificate(parsePreseed(await readStandardInput(), standardInput));
  if (preseed !== undefined) return withCertificate(parsePreseed(await readTextFile(preseed), preseed));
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
    process.stdout.write(formatPreseed(answers));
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
