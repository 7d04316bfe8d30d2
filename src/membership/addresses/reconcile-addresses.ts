import { networkInterfaces } from 'node:os';
import { virtualPortReason } from '../../api/cluster/settings-applied.ts';
import { virtualAddressOf } from '../../api/cluster/virtual-address-of.ts';
import { findCondition, setCondition } from '../../api/conditions.ts';
import type { Member } from '../../api/generated/member.ts';
import { members } from '../../api/generated/resources.ts';
import { clusterName } from '../../api/names.ts';
import { describeError } from '../../base/describe-error.ts';
import { isAborted } from '../../runtime/backoff.ts';
import { commit } from '../../runtime/commit.ts';
import { createChangeWaiter } from '../../runtime/create-change-waiter.ts';
import { changeConfig, type MemberConfig } from '../files/config.ts';
import { createApiListeners } from './api-listeners.ts';
import { ensureCertificateCoversHosts, listCertificateHosts } from './certificate-hosts.ts';
import { chooseListenAddress } from './choose-listen-address.ts';
import { moveAddress } from './move-address.ts';
import type { AddressesDeps, MemberEndpoints } from './member-endpoints.ts';
import { formatListenAddress, planListeners, type DesiredListeners } from './plan-listeners.ts';
import { createNameResolver } from './resolve-names.ts';

// Host addresses change without notification, and a virtual address that moves here must be served promptly.
const lookEveryMs = 500;
// The interval when nothing depends on the host's addresses. A change to the Member or the Cluster wakes the loop.
const settledLookMs = 30_000;
const fieldManager = 'muster-addresses';

/** Keeps the client listeners in line with the Member, the Cluster and the host's addresses. Runs until aborted. */
export async function reconcileAddresses(deps: AddressesDeps, signal: AbortSignal): Promise<void> {
  const { context, consensus, apiServer, members: informer, clusters } = deps;
  const { config, identity, clock, logger } = context;
  const at: MemberEndpoints = {
    config,
    certPem: identity.member.certPem,
    certifiedFor: '',
    listen: { ...chooseListenAddress(config), port: consensus.port },
    listeners: createApiListeners(apiServer, logger.child({ part: 'doors' })),
    resolveNames: createNameResolver(clock),
  };
  const own = {
    subscribe: (changed: () => void) =>
      informer.subscribe(({ key }) => {
        if (key === config.name) changed();
      }),
  };
  using changes = createChangeWaiter([own, clusters], clock);
  try {
    while (!isAborted(signal)) {
      const isSettled = await look(deps, at, signal).catch((error: unknown) => {
        logger.debug({ reason: describeError(error) }, 'cannot reconcile the addresses, retrying');
        return false;
      });
      await changes.wait(isSettled ? settledLookMs : lookEveryMs, signal);
    }
  } finally {
    at.listeners.close();
  }
}

/** Reconciles once. Returns true if only a change to the Member or the Cluster, not to host addresses, can need more work. */
async function look(deps: AddressesDeps, at: MemberEndpoints, signal: AbortSignal): Promise<boolean> {
  const own = deps.members.get(at.config.name);
  if (own === undefined || (await handOver(deps, at, own, signal))) return false;
  const { address, clientAddresses: addresses = [] } = own.spec;
  const stays = address === at.config.address ? undefined : await moveAddress(deps, at, address, signal);
  const requests: DesiredListeners = {
    addresses,
    virtualAddress: virtualAddressOf(deps.clusters.get(clusterName)),
  };
  const localAddresses = listLocalAddresses();
  const resolved = await at.resolveNames(addresses);
  const plan = planListeners(requests, { localAddresses, mainAddress: at.listen, resolved });
  // Update the certificate first, so that it is valid for an address by the time clients can connect to it.
  await ensureCertificateCoversHosts(
    deps,
    at,
    listCertificateHosts(at.config.address, requests, localAddresses),
  );
  const failures = await at.listeners.set(plan.listeners);
  const problems = stays === undefined ? [] : [`${stays}; it stays at ${at.config.address}`];
  const isVirtual =
    failures.length > 0 &&
    plan.listeners.some(
      (one) => one.isOptional === true && !at.listeners.list().includes(formatListenAddress(one)),
    );
  const reason = isVirtual ? virtualPortReason : 'CannotListen';
  await report(deps, at, own, { reason, problems: [...problems, ...plan.problems, ...failures] }, signal);
  return stays === undefined && addresses.length === 0 && requests.virtualAddress === undefined;
}

/** Copies addresses that init, join or an offline edit left in the config to the Member. Returns whether there were any. */
async function handOver(
  { context, clusterApi }: AddressesDeps,
  at: MemberEndpoints,
  own: Member,
  signal: AbortSignal,
): Promise<boolean> {
  const settle = ({ clientAddresses: _told, isMoved: _edited, ...settled }: MemberConfig): MemberConfig =>
    settled;
  const { name, address, clientAddresses, isMoved = false } = at.config;
  if (clientAddresses === undefined && !isMoved) return false;
  const spec = {
    // A value that is already on the Member is newer than the config.
    ...(own.spec.clientAddresses === undefined && clientAddresses !== undefined ? { clientAddresses } : {}),
    ...(isMoved ? { address } : {}),
  };
  await clusterApi.mergePatch(members, { name }, { spec }, { fieldManager }, signal);
  await changeConfig(context.dataDir, settle);
  at.config = settle(at.config);
  return true;
}

async function report(
  { context: { clock, config: atStart, logger }, clusterApi }: AddressesDeps,
  { config: { address }, listeners }: MemberEndpoints,
  own: Member,
  { reason, problems }: { readonly reason: string; readonly problems: readonly string[] },
  signal: AbortSignal,
): Promise<void> {
  const known = findCondition(own.status, 'Listening');
  // Do not add the condition unless addresses were configured or changed, or there is a problem.
  const isAsked =
    own.spec.clientAddresses !== undefined ||
    own.status?.address !== undefined ||
    address !== atStart.address;
  if (known === undefined && problems.length === 0 && !isAsked) return;
  const told = [address, ...listeners.list()].join(', ');
  const conditionText =
    problems.length === 0
      ? ({ status: 'True', reason: 'Listening', message: `it listens on ${told}` } as const)
      : ({ status: 'False', reason, message: problems.join('; ') } as const);
  const { address: _before, ...status } = structuredClone(own.status ?? {});
  const draft = { ...own, status: own.spec.address === address ? status : { ...status, address } };
  setCondition(
    draft.status,
    { type: 'Listening', ...conditionText, observedGeneration: own.metadata.generation },
    clock.now(),
  );
  await commit(clusterApi, { resource: members, stored: own, draft, fieldManager }, signal);
  if (problems.length > 0 && known?.message !== conditionText.message)
    logger.warn({ problems }, 'cannot listen on every client address');
}

function listLocalAddresses(): readonly string[] {
  const all = Object.values(networkInterfaces()).flatMap((entries) => entries ?? []);
  // Link-local addresses cannot be given to clients.
  return all.map(({ address }) => address).filter((address) => !/^fe80:/i.test(address));
}
