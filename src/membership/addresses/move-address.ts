import { members } from '../../api/generated/resources.ts';
import { findMemberAddressProblem } from '../../api/cluster/member-address.ts';
import { isIsolated } from '../../base/isolation.ts';
import type { ReplacementListenSocket } from '../../consensus/consensus.ts';
import { pause } from '../../runtime/backoff.ts';
import { parseAddress, requireAddress } from '../client/address.ts';
import { tryPostToMember } from '../client/post-to-member.ts';
import { changeConfig } from '../files/config.ts';
import { credentialsOf } from '../validity/query-membership.ts';
import { explainListenError } from './api-listeners.ts';
import { ensureCertificateCoversHosts } from './certificate-hosts.ts';
import { chooseNextListenAddress } from './choose-listen-address.ts';
import type { AddressesDeps, MemberEndpoints } from './member-endpoints.ts';
import { reachabilityCheckPath, type ReachabilityResponse, type ReachabilityRequest } from './reach-route.ts';
import { listLocalSubnets } from './read-address-facts.ts';
import { findDnsResolutionProblem } from './resolve-names.ts';

const followLimitMs = 30_000;
const followLookMs = 200;
const reachLimits = { connectMs: 1_000, replyMs: 5_000 };

/**
 * Changes this member's address while it runs: opens a second listener, has the other members test it, and publishes it.
 * The old listener is closed once they all know the new address. Returns why the move failed, or undefined on success.
 */
export async function moveAddress(
  deps: AddressesDeps,
  at: MemberEndpoints,
  to: string,
  signal: AbortSignal,
): Promise<string | undefined> {
  const { context, consensus, clusterApi } = deps;
  if (isIsolated()) return 'a simulated member keeps its loopback address';
  const problem = await findAddressProblem(deps, at, to);
  if (problem !== undefined) return problem;
  const listen = chooseNextListenAddress({ ...at.config, address: to }, at.listen);
  let next: ReplacementListenSocket | undefined;
  try {
    next = listen === undefined ? undefined : await consensus.listen(listen);
  } catch (error) {
    return `it cannot listen on ${to}: ${explainListenError(error)}`;
  }
  let isTold = false;
  try {
    await ensureCertificateCoversHosts(
      deps,
      at,
      [at.config.address, to].map((address) => requireAddress(address).host),
    );
    const refusals = (await askOthers(deps, to)).filter((answer) => answer.problem !== undefined);
    if (refusals.length > 0) {
      return refusals
        .map((one) => `member ${one.member} cannot reach it at ${to}: ${one.problem ?? ''}`)
        .join('; ');
    }
    const { name } = at.config;
    await clusterApi.mergePatch(members, { name }, { address: to }, { subresource: 'peer' }, signal);
    isTold = true;
  } finally {
    if (!isTold) await next?.close();
  }
  await changeConfig(context.dataDir, (config) => ({ ...config, address: to }));
  at.config = { ...at.config, address: to };
  await waitForOthers(deps, to, signal);
  await next?.keep();
  at.listen = listen ?? at.listen;
  context.logger.info({ to }, 'this member has moved to another address');
  return undefined;
}

async function findAddressProblem(
  { context, consensus }: AddressesDeps,
  { resolveNames }: MemberEndpoints,
  to: string,
): Promise<string | undefined> {
  const others = consensus.membership.peers.list().filter(({ id }) => id !== context.config.id);
  // The name is left unresolved, because Debian maps a host's own name to 127.0.1.1. The others test it later.
  return (
    parseAddress(to).problem ??
    (await findDnsResolutionProblem(resolveNames, to)) ??
    findMemberAddressProblem(to, { others, subnets: listLocalSubnets() })
  );
}

/** Waits until every other member knows the new address, because the old listener is closed next. */
async function waitForOthers(deps: AddressesDeps, to: string, signal: AbortSignal): Promise<void> {
  const { clock, logger } = deps.context;
  const endMs = clock.monotonicMs() + followLimitMs;
  for (;;) {
    const behind = (await askOthers(deps, to)).filter(({ known }) => known !== to);
    if (behind.length === 0) return;
    if (clock.monotonicMs() > endMs) {
      const names = behind.map(({ member }) => member);
      logger.warn(
        { to, members: names },
        'closing the old address, although not every member knows the new one',
      );
      return;
    }
    if (!(await pause(clock, followLookMs, signal))) return;
  }
}

/**
 * Asks each other member whether it can reach this one at `to`, and which address it has on record. Members that are
 * offline or too old to answer are left out: they do not block the move, and learn the address when they return.
 */
async function askOthers(
  { context, consensus }: AddressesDeps,
  to: string,
): Promise<readonly ReachabilityResponse[]> {
  const { config, identity, logger } = context;
  const content: ReachabilityRequest = { clusterId: config.clusterId, address: to };
  const others = consensus.membership.peers.list().filter(({ id }) => id !== config.id);
  const answers = await Promise.all(
    others.map(async (peer): Promise<readonly ReachabilityResponse[]> => {
      const asked = { address: peer.address, path: reachabilityCheckPath, content };
      const { code, body, message } = await tryPostToMember(
        asked,
        credentialsOf(identity, [peer]),
        reachLimits,
      );
      if (code === 200) return [body as unknown as ReachabilityResponse]; // sent by an authenticated member
      logger.debug(
        { member: peer.name, reason: message },
        'a member did not report whether it can reach this one',
      );
      return [];
    }),
  );
  return answers.flat();
}
