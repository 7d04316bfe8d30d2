import { findNameProblem } from '../../api/cluster/member-name.ts';
import { findPasswordProblem } from '../../membership/client/trust-password.ts';
import { findMaasKeyProblem, findMaasUrlProblem } from '../host/maas/maas-server.ts';
import { UsageError } from '../../base/usage-error.ts';
import { checkAddress, withPort, type HostDefaults } from './addresses.ts';
import { askForNetwork } from './ask-for-network.ts';
import { askForPools } from './ask-for-pools.ts';
import type { Prompter } from './prompter.ts';
import { askForJoinToken, type JoinLookups } from './join-lookups.ts';
import { emptyPreseed, type Preseed, type PreseedMemberConfig, type PreseedProfile } from './preseed.ts';
import type { HostSurvey } from './survey-host.ts';

/** One setting that a host may choose for itself when it joins. */
export interface JoinQuestion extends PreseedMemberConfig {
  readonly description: string;
}

export interface InitPromptDeps {
  readonly asker: Prompter;
  readonly host: HostDefaults;
  readonly survey: HostSurvey;
  /** Returns why a member on this host could not listen at `host:port`. */
  readonly findListeningProblem: (address: string) => Promise<string | undefined>;
  /** Fetches the member-specific settings from the token's cluster. Changes nothing. */
  readonly lookUpQuestions: (token: string, address: string) => Promise<readonly JoinQuestion[]>;
  readonly ways: JoinLookups;
}

type Values = Preseed['config'];

const maxAttempts = 3;
/** These keys get no default from other members, because a disk with the same name on this host may hold other data. */
const unguessed = ['source', 'bridge.tunnel.address'];

/**
 * Asks LXD's clustering questions, in its order and with its defaults, and returns the answers as a preseed. Every new
 * cluster has a pool, a network and a profile that uses both; the questions only decide how they are set up on this host.
 */
export async function promptForPlan(deps: InitPromptDeps): Promise<Preseed> {
  const { asker, host, survey } = deps;
  const answer = await asker.text('What IP address or DNS name should be used to reach this server?', {
    byDefault: host.address,
    check: async (text) =>
      checkAddress(text) ?? (await deps.findListeningProblem(withPort(text, 'the address'))),
  });
  const address = withPort(answer, 'the address');
  if (await asker.yesNo('Are you joining an existing cluster?', false)) {
    return interviewJoiner(deps, address);
  }
  const serverName = await asker.text(
    'What member name should be used to identify this server in the cluster?',
    { byDefault: host.name, check: findNameProblem },
  );
  const password = await askForPassword(asker);
  const storagePools = await askForPools(asker, survey);
  const maas = await askForMaas(asker, serverName);
  const { networks, nic } = await askForNetwork(asker, survey, host);
  const updates = await asker.yesNo('Would you like stale cached images to be updated automatically?', true);
  // Root disks go to the first pool only if that is Ceph. Otherwise the profile keeps its default.
  const [first] = storagePools;
  const root = first?.driver === 'ceph' ? { type: 'disk', path: '/', pool: first.name } : undefined;
  return {
    ...emptyPreseed,
    config: {
      'cluster.https_address': address,
      ...password,
      ...maas,
      ...(!updates && { 'images.auto_update_interval': '0' }),
    },
    cluster: { enabled: true, serverName, memberConfig: [] },
    storagePools,
    networks,
    profiles: changeProfile({ ...(root && { root }), ...(nic && { eth0: nic }) }),
  };
}

function changeProfile(devices: PreseedProfile['devices']): readonly PreseedProfile[] {
  if (Object.keys(devices).length === 0) return [];
  return [{ name: 'default', description: 'A root disk and a NIC', config: {}, devices }];
}

async function askForPassword(asker: Prompter): Promise<Values> {
  if (!(await asker.yesNo('Setup password authentication on the cluster?', false))) return {};
  const password = await askForSecret(
    asker,
    'Trust password for new members',
    async (text) =>
      findPasswordProblem(text) ??
      ((await asker.secret('Again')) === text ? undefined : 'the passwords do not match'),
  );
  return { 'core.trust_password': password };
}

async function askForMaas(asker: Prompter, serverName: string): Promise<Values> {
  if (!(await asker.yesNo('Would you like to connect to a MAAS server?', false))) return {};
  return {
    'maas.machine': await asker.text("What's the name of this host in MAAS?", { byDefault: serverName }),
    'maas.api.url': await asker.text('URL of your MAAS server', { check: findMaasUrlProblem }),
    'maas.api.key': await askForSecret(asker, 'API key for your MAAS server', findMaasKeyProblem),
  };
}

/** The attempts are limited, because a closed input is read as an empty secret. */
async function askForSecret(
  asker: Prompter,
  question: string,
  check: (text: string) => string | undefined | Promise<string | undefined>,
): Promise<string> {
  for (let attempt = 0; attempt < maxAttempts; attempt += 1) {
    const secret = await asker.secret(question);
    const problem = await check(secret);
    if (problem === undefined) return secret;
    asker.report(`That failed: ${problem}`);
  }
  throw new UsageError(`no valid answer after ${maxAttempts} attempts; nothing was changed`);
}

async function interviewJoiner(deps: InitPromptDeps, serverAddress: string): Promise<Preseed> {
  const { asker, lookUpQuestions } = deps;
  const clusterToken = await askForJoinToken(deps, serverAddress);
  const memberConfig: PreseedMemberConfig[] = [];
  for (const question of await lookUpQuestions(clusterToken, serverAddress)) {
    const { description, ...entry } = question;
    const isGuessed = !unguessed.includes(entry.key);
    const hint = isGuessed
      ? ''
      : ` (${entry.value === '' ? '' : `another member has ${entry.value}; `}empty for the default)`;
    const value = await asker.text(`Choose ${description}${hint}`, {
      byDefault: isGuessed ? entry.value : '',
    });
    if (value !== '') memberConfig.push({ ...entry, value });
  }
  return { ...emptyPreseed, cluster: { enabled: true, serverAddress, clusterToken, memberConfig } };
}
