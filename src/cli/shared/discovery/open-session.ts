import { encodeJoinToken, JoinTokenError } from '../../../api/formats/join-token.ts';
import { isMemberIn } from '../../../api/cluster/member-state.ts';
import { members } from '../../../api/generated/resources.ts';
import { systemClock } from '../../../base/clock.ts';
import { describeError } from '../../../base/describe-error.ts';
import { fetchSigningAuthority } from '../../../membership/client/fetch-authorities.ts';
import { issueJoinToken } from '../../../membership/client/issue-join-token.ts';
import { pollUntil } from '../../../runtime/watch-until.ts';
import { confirm } from '../ask.ts';
import { withCluster } from '../cluster-connection.ts';
import { UsageError } from '../../../base/usage-error.ts';
import { createPassphrase } from './passphrase.ts';
import { runTrustSession } from './trust-session.ts';

export interface OpenSessionOptions {
  readonly kubeconfig: string;
  /** The name of this member. */
  readonly name: string;
  readonly host: string;
  readonly timeoutSeconds: number;
  /** Ends the session once this many hosts are members. */
  readonly expected: number | undefined;
  /** Admit hosts that know the passphrase without asking. */
  readonly isUnasked: boolean;
  /** Admit only these names. */
  readonly names?: readonly string[] | undefined;
  /** A passphrase that the hosts already know. It is not printed. */
  readonly passphrase?: string | undefined;
  readonly joinCommand?: string;
  readonly report: (line: string) => void;
}

const onlineMs = 120_000;
const lookEveryMs = 500;

/** Shows a passphrase, and admits the hosts on the local network that know it. */
export async function openJoinSession(options: OpenSessionOptions): Promise<void> {
  const { name, host, timeoutSeconds, expected, report } = options;
  const { passphrase = createPassphrase(), joinCommand = 'muster join --discover' } = options;
  const ended = new AbortController();
  const joined = new Set<string>();
  const asking = { last: Promise.resolve() };
  report(`\nOn each additional host: ${joinCommand}`);
  if (options.passphrase === undefined) report(`Passphrase: ${passphrase}`);
  report(`The session ends after ${timeoutSeconds} s, or with Ctrl-C.`);
  const interrupt = (): void => ended.abort();
  process.once('SIGINT', interrupt).once('SIGTERM', interrupt);
  const cancelTimer = systemClock.after(timeoutSeconds * 1_000, interrupt);
  const coming: Promise<void>[] = [];
  const follow = async (member: string): Promise<void> => {
    try {
      await waitUntilOnline(options.kubeconfig, member);
      joined.add(member);
      report(`${member} has joined.`);
    } catch (error) {
      report(`${member} received its token, but did not join: ${describeError(error)}`);
    }
    if (expected !== undefined && joined.size >= expected) ended.abort();
  };
  try {
    const admit = async ({ name: member, address }: { readonly name: string; readonly address: string }) => {
      // Ask one confirmation at a time.
      const before = asking.last;
      const answered = Promise.withResolvers<undefined>();
      asking.last = answered.promise.then(() => undefined);
      await before;
      try {
        const token = await admitHost(options, member, address);
        coming.push(follow(member));
        return token;
      } finally {
        answered.resolve(undefined);
      }
    };
    await runTrustSession({ passphrase, name, host, admit, report }, ended.signal);
  } finally {
    cancelTimer();
    process.off('SIGINT', interrupt).off('SIGTERM', interrupt);
  }
  await Promise.all(coming);
  report(`The session has ended; ${joined.size} hosts have joined.`);
}

async function admitHost(
  { kubeconfig, isUnasked, names, report }: OpenSessionOptions,
  member: string,
  address: string,
): Promise<string> {
  report(`${member} at ${address} knows the passphrase.`);
  if (names?.includes(member) === false) throw new UsageError(`only ${names.join(', ')} may join now`);
  if (!isUnasked && !(await confirm(`Accept ${member} at ${address} as a member?`, '--yes'))) {
    throw new UsageError('the operator declined');
  }
  return withCluster(kubeconfig, async ({ clusterApi, endpoint, signal }) => {
    try {
      const caPem = await fetchSigningAuthority(endpoint, systemClock, signal);
      const deps = { clusterApi, caPem, clock: systemClock };
      return encodeJoinToken(await issueJoinToken(deps, member, signal));
    } catch (error) {
      throw error instanceof JoinTokenError ? new UsageError(error.message) : error;
    }
  });
}

async function waitUntilOnline(kubeconfig: string, name: string): Promise<void> {
  const endMs = performance.now() + onlineMs;
  await pollUntil({}, lookEveryMs, async () => {
    if (performance.now() >= endMs) throw new Error(`it is not Online after ${onlineMs / 1_000} s`);
    const isOnline = await withCluster(kubeconfig, async ({ clusterApi, signal }) => {
      const member = await clusterApi.get(members, { name }, signal);
      return isMemberIn(member, 'Online');
    }).catch(() => false);
    return isOnline || undefined;
  });
}
