import { readdir, stat } from 'node:fs/promises';
import path from 'node:path';
import { isApiError } from '../../api/api-error.ts';
import { isMemberIn, memberStateOf } from '../../api/cluster/member-state.ts';
import { members, storagePools } from '../../api/generated/resources.ts';
import type { StoragePool } from '../../api/generated/storage-pool.ts';
import { decodeJoinToken } from '../../api/formats/join-token.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import { keyOf } from '../../api/resource.ts';
import { systemClock, type Clock } from '../../base/clock.ts';
import { describeError } from '../../base/describe-error.ts';
import { fetchToken } from '../../membership/client/fetch-token.ts';
import { pollUntil } from '../../runtime/watch-until.ts';
import { withCluster } from '../shared/cluster-connection.ts';
import { maasMachineAnnotation, storeMaasServer } from '../host/maas/maas-server.ts';
import { findListeningProblem } from './find-listening-problem.ts';
import { putObject } from './put-object.ts';
import { readExistingMember } from './read-existing-member.ts';
import { UsageError } from '../../base/usage-error.ts';
import type { Daemon } from './daemon.ts';
import type { BootstrapPlan, InitPlan, JoinPlan } from './plan.ts';
import { addHostGrants } from '../cluster/shared/add-host-grants.ts';
import { storeTrustPassword } from '../../membership/client/store-trust-password.ts';

export interface InitDeps {
  readonly daemon: Daemon;
  readonly dataDir: string;
  readonly report: (line: string) => void;
  /** The caller continues, and prints the next steps itself. */
  readonly isPartOfMore?: true;
  /** Runs once the member is online and has the plan's objects. */
  readonly finish?: (kubeconfig: string) => Promise<void>;
}

const applyMs = 5 * 60_000;
const applyAdvice = 'Create the rest manually, or with "muster init --preseed FILE", which can be repeated';

/** The result of one check of a starting member. */
export interface StartupProbe {
  /** Why the member is not online; undefined once it is. */
  readonly problem: string | undefined;
  /** Changes while the member works, such as the time of its last write to the database. */
  readonly activity: string;
}

interface StartupWait {
  readonly probe: () => Promise<StartupProbe>;
  readonly clock: Clock;
  readonly report: (line: string) => void;
}

const stalledMs = 2 * 60_000;
const startupLimitMs = 10 * 60_000;
const pollMs = 200;
const reportEveryMs = 30_000;

/** Carries out the plan. Existing parts are left unchanged, so that it can be repeated. */
export async function applyInitPlan(plan: InitPlan, deps: InitDeps): Promise<void> {
  const { daemon, dataDir, report } = deps;
  const name = nameOf(plan);
  const holder = readExistingMember(dataDir)?.name;
  if (holder !== undefined) {
    if (holder !== name) {
      throw new UsageError(
        `this host is already the member ${holder} (${dataDir}), and cannot also be ${name}; to make it ` +
          `${name}, remove ${holder} from its cluster first`,
      );
    }
    report(`${dataDir} already contains a member; continuing with it.`);
  } else {
    // Checked first, because the member would otherwise be created and then fail to start.
    const problem = await findListeningProblem(plan.address);
    if (problem !== undefined)
      throw new UsageError(`this host cannot be a member at ${plan.address}: ${problem}`);
    const where = ['--data-dir', dataDir, '--address', plan.address];
    const clients = (plan.clientAddresses ?? []).flatMap((address) => ['--client-address', address]);
    const common = [...where, ...clients, '--no-run'];
    if (plan.kind === 'bootstrap') await daemon.run(['init', ...common, ...describeFirst(plan)]);
    else await runJoin(daemon, plan, ['join', ...common, ...describeOwnParts(plan)]);
  }
  if (!(await isServing(deps))) report(`musterd ${await daemon.start(dataDir)}.`);
  await awaitMember(plan, deps);
  if (plan.kind === 'bootstrap') await putObjects(plan, deps);
  await deps.finish?.(kubeconfigOf(dataDir));
  if (deps.isPartOfMore === true) {
    report(`${name} has joined.`);
    return;
  }
  report(
    `\n${name} is ready. To list the members: muster --kubeconfig ${kubeconfigOf(dataDir)} cluster list`,
  );
  report(`To add a member: muster --kubeconfig ${kubeconfigOf(dataDir)} cluster add NAME`);
}

/** Passes the spec of the pool "local" up front: every new cluster has it, and its driver and source cannot change later. */
function describeFirst({ name, objects }: BootstrapPlan): readonly string[] {
  const local = objects.find(isLocalPool) as StoragePool | undefined; // checked by `isLocalPool`
  return ['--name', name, ...(local === undefined ? [] : ['--pool-spec', JSON.stringify(local.spec)])];
}

function isLocalPool({ kind, metadata }: KubernetesObject): boolean {
  return kind === storagePools.kind && metadata.name === 'local';
}

function describeOwnParts({ memberConfig }: JoinPlan): readonly string[] {
  return memberConfig.flatMap(({ entity, name, key, value }) => [
    '--member-config',
    `${entity}/${name}/${key}=${value}`,
  ]);
}

/** Passes the token or the key on standard input, where other users cannot see it. */
async function runJoin(daemon: Daemon, { by }: JoinPlan, args: readonly string[]): Promise<void> {
  if ('key' in by) {
    const target = ['--name', by.name, '--address-of-member', by.addressOfMember];
    return daemon.run([...args, ...target, '--wait', String(by.waitSeconds), '--key-file', '-'], by.key);
  }
  return daemon.run([...args, '--token', '-'], 'token' in by ? by.token : await fetchToken(by, systemClock));
}

/** Returns the name of the member that the plan creates. */
export function nameOf(plan: InitPlan): string {
  if (plan.kind === 'bootstrap') return plan.name;
  const { by } = plan;
  return 'token' in by ? decodeJoinToken(by.token).serverName : by.name;
}

function kubeconfigOf(dataDir: string): string {
  return path.join(dataDir, 'admin.kubeconfig');
}

async function isServing({ dataDir }: InitDeps): Promise<boolean> {
  return withCluster(
    kubeconfigOf(dataDir),
    async ({ clusterApi, signal }) =>
      (await clusterApi.list(members, { resourceVersion: '0' }, signal)).items.length >= 0,
    2_000,
  ).catch(() => false);
}

async function awaitMember(plan: InitPlan, { dataDir, report }: InitDeps): Promise<void> {
  const name = nameOf(plan);
  report('Waiting for the member to come up…');
  const probe = async (): Promise<StartupProbe> => ({
    problem: await findStartupProblem(name, dataDir),
    activity: await readLastWrite(path.join(dataDir, 'dqlite')),
  });
  const failure = await waitUntilOnline({ probe, clock: systemClock, report });
  if (failure === undefined) return;
  throw new Error(
    `${name} ${failure}. It keeps starting in the background unless musterd has failed; "musterd status" shows its state. ${describeAnswers(plan)}`,
  );
}

/** Says which answers were applied: those stored in the data directory are, but all others need a running API. */
function describeAnswers(plan: InitPlan): string {
  const pending = plan.kind === 'bootstrap' ? listPending(plan) : [];
  return pending.length === 0
    ? 'No answers are left to apply'
    : `The answers for its name, its address and the pool "local" were applied, but not: ${pending.join(', ')}. ${applyAdvice}`;
}

function listPending({ objects, trustPassword, maasServer }: BootstrapPlan): readonly string[] {
  return [
    ...objects.filter((object) => !isLocalPool(object)).map((object) => `${object.kind} ${keyOf(object)}`),
    ...(trustPassword === undefined ? [] : ['the trust password']),
    ...(maasServer === undefined ? [] : ['the MAAS server']),
  ];
}

function findStartupProblem(name: string, dataDir: string): Promise<string | undefined> {
  return withCluster(kubeconfigOf(dataDir), async ({ clusterApi, signal }) => {
    const member = await clusterApi.get(members, { name }, signal);
    if (isMemberIn(member, 'Online')) return undefined;
    if (member === undefined) return 'it has no Member object yet';
    return isMemberIn(member, 'Unreachable', 'Blocked')
      ? memberStateOf(member).message
      : 'it is not Online yet';
  }).catch((error: unknown) => {
    if (!isApiError(error)) throw error;
    return describeError(error);
  });
}

/** The database creates and removes files all the time, so one that cannot be read is skipped. */
async function readLastWrite(directory: string): Promise<string> {
  const names = await readdir(directory).catch(() => []);
  const files = await Promise.all(
    names.map((name) => stat(path.join(directory, name)).catch(() => undefined)),
  );
  return String(Math.max(0, ...files.map((file) => file?.mtimeMs ?? 0)));
}

async function putObjects(
  { name, objects, patches, grants = [], trustPassword, maasServer, maasMachine }: BootstrapPlan,
  { dataDir, report }: InitDeps,
): Promise<void> {
  await withCluster(
    kubeconfigOf(dataDir),
    async ({ clusterApi, signal }) => {
      await addHostGrants({ clusterApi, signal }, grants);
      for (const object of objects) {
        const result = await putObject(clusterApi, object, signal, patches?.get(object));
        report(`${object.kind} ${keyOf(object)}: ${result === 'unchanged' ? 'unchanged' : result}`);
      }
      if (trustPassword !== undefined)
        report(`Trust password: ${await storeTrustPassword(clusterApi, trustPassword, signal)}`);
      if (maasServer !== undefined) {
        await storeMaasServer(clusterApi, maasServer, signal);
        report(`MAAS server: ${maasServer.url}`);
      }
      if (maasMachine !== undefined) {
        const patch = { metadata: { annotations: { [maasMachineAnnotation]: maasMachine } } };
        await clusterApi.mergePatch(members, { name }, patch, {}, signal);
      }
    },
    applyMs,
  ).catch((cause: unknown) => {
    const isLate =
      isApiError(cause, 'ServiceUnavailable', 'Timeout') ||
      (cause instanceof Error && cause.name === 'TimeoutError');
    if (!isLate) throw cause;
    throw new Error(`${name} is running, but only the answers listed above were applied. ${applyAdvice}`, {
      cause,
    });
  });
}

/** Waits as long as the member makes progress. Returns undefined once it is online, and otherwise why the wait ended. */
export async function waitUntilOnline({ probe, clock, report }: StartupWait): Promise<string | undefined> {
  const startMs = clock.monotonicMs();
  // Only a state that was not seen before counts as progress, so that alternating between two does not.
  const seen = new Set<string>();
  let progressMs = startMs;
  let reportedMs = startMs;
  const { failure } = await pollUntil({ clock }, pollMs, async () => {
    const { problem, activity } = await probe();
    if (problem === undefined) return { failure: undefined };
    const nowMs = clock.monotonicMs();
    const state = `${problem}\n${activity}`;
    if (!seen.has(state)) progressMs = nowMs;
    seen.add(state);
    const seconds = Math.round((nowMs - startMs) / 1_000);
    if (nowMs - progressMs >= stalledMs || nowMs - startMs >= startupLimitMs)
      return { failure: `did not come up within ${seconds} s: ${problem}` };
    if (nowMs - reportedMs >= reportEveryMs) {
      reportedMs = nowMs;
      report(`Still waiting after ${seconds} s: ${problem}`);
    }
    return undefined;
  });
  return failure;
}
