import { BlockList, isIP } from 'node:net';
import { findCondition, type ConditionText } from '../../api/conditions.ts';
import type { Cluster, ClusterSpec } from '../../api/generated/cluster.ts';
import type { Member } from '../../api/generated/member.ts';
import { members as resource } from '../../api/generated/resources.ts';
import { describeError } from '../../base/describe-error.ts';
import { canonicalIp } from '../../base/net/canonical-ip.ts';
import type { Informer } from '../../runtime/informer.ts';
import { commitDraft, setAgentCondition, type AgentTools, type Reconcile } from '../shared/agent-tools.ts';
import type { HostLink, VirtualAddressDriver } from './driver.ts';

export interface VirtualAddressAgentDeps extends AgentTools {
  readonly clusters: Informer<Cluster>;
  readonly members: Informer<Member>;
  readonly driver: VirtualAddressDriver;
  /** Whether this member's API answers `/readyz` with 200. */
  readonly isReady: (signal: AbortSignal) => Promise<boolean>;
}

type DesiredAddress = NonNullable<ClusterSpec['virtualAddress']>;

const condition = 'VirtualAddress';
const defaultRouterId = 51;
const lookEveryMs = 500;
const settledLookMs = 60_000;

/** Lets this host hold the cluster's virtual address while its API is ready. */
export function createVirtualAddressAgent(deps: VirtualAddressAgentDeps): Reconcile {
  const { clusters, driver } = deps;
  return async (name, signal) => {
    const desired = clusters.get(name)?.spec?.virtualAddress;
    if (desired === undefined || deps.isInWitnessMode?.() === true) {
      await driver.remove(signal);
      await report(deps, undefined, signal);
      return { recheckMs: settledLookMs };
    }
    const conditionText = await keep(deps, desired, signal);
    try {
      await report(deps, conditionText, signal);
    } catch (error) {
      // Not rethrown, because the API itself may have failed, and a backoff must not delay the next check.
      deps.logger.debug({ reason: describeError(error) }, 'the virtual address could not be reported');
    }
    return { recheckMs: lookEveryMs };
  };
}

async function keep(
  { driver, memberName, isReady }: VirtualAddressAgentDeps,
  desired: DesiredAddress,
  signal: AbortSignal,
): Promise<ConditionText> {
  const address = canonicalIp(desired.address);
  if (!(await driver.isInstalled())) {
    const message = `this host cannot hold ${address}: keepalived is missing; install the package keepalived`;
    return { status: 'False', reason: 'KeepalivedMissing', message };
  }
  const links = await driver.listLinks(signal);
  const choice = chooseInterface(address, desired.interface, links);
  if ('problem' in choice) {
    await driver.remove(signal);
    return {
      status: 'False',
      reason: 'NoInterface',
      message: `this host cannot hold ${address}: ${choice.problem}`,
    };
  }
  const spec = { address, interface: choice.link, routerId: desired.routerID ?? defaultRouterId, memberName };
  try {
    await driver.ensure(spec, signal);
  } catch (error) {
    signal.throwIfAborted();
    return { status: 'False', reason: 'KeepalivedFailed', message: describeError(error) };
  }
  const ready = await isReady(signal).catch(() => false);
  await (ready ? driver.describeReady() : driver.describeNotReady());
  if (!ready)
    return {
      status: 'False',
      reason: 'NotReady',
      message: `releasing ${address}: this member's API is not ready`,
    };
  return isHeld(address, links)
    ? { status: 'True', reason: 'Held', message: `it has ${address} on ${choice.link}` }
    : {
        status: 'True',
        reason: 'StandingBy',
        message: `it takes over ${address} if the current holder fails`,
      };
}

function isHeld(address: string, links: readonly HostLink[]): boolean {
  return links.some(({ addresses }) => addresses.some((own) => own.address === address));
}

async function report(
  deps: VirtualAddressAgentDeps,
  conditionText: ConditionText | undefined,
  signal: AbortSignal,
): Promise<void> {
  const stored = deps.members.get(deps.memberName);
  if (stored === undefined) return;
  const known = findCondition(stored.status, condition);
  if (known?.status === conditionText?.status && known?.message === conditionText?.message) return;
  const draft = structuredClone(stored);
  const status = (draft.status ??= {});
  if (conditionText === undefined)
    status.conditions = status.conditions?.filter(({ type }) => type !== condition);
  else setAgentCondition(draft, status, condition, conditionText, deps.clock.now());
  await commitDraft(deps, resource, stored, draft, signal);
}

/** Returns the interface for the address: the one that is named, or one that has another address in the same subnet. */
export function chooseInterface(
  address: string,
  wanted: string | undefined,
  links: readonly HostLink[],
): { readonly link: string } | { readonly problem: string } {
  if (wanted !== undefined) {
    const isThere = links.some(({ name }) => name === wanted);
    return isThere ? { link: wanted } : { problem: `this host has no interface ${wanted}` };
  }
  const found = links.find(({ addresses }) => addresses.some((own) => isInSubnet(address, own)));
  if (found !== undefined) return { link: found.name };
  return { problem: `no interface of this host has an address in the subnet of ${address}` };
}

function isInSubnet(address: string, own: HostLink['addresses'][number]): boolean {
  const family = isIP(address);
  // A /32 or /128 has no neighbors, and is the form of the virtual address itself.
  if (family !== isIP(own.address) || own.prefixLength >= (family === 6 ? 128 : 32)) return false;
  const type = family === 6 ? 'ipv6' : 'ipv4';
  const subnet = new BlockList();
  subnet.addSubnet(own.address, own.prefixLength, type);
  return subnet.check(address, type);
}
