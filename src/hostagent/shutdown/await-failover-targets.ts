// A failover target asks this cluster every 10 seconds what it may take over.
import { findFailoverTarget, parseFailoverScope, startPermissionPath } from '../../api/link/failover.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import { pause } from '../../runtime/backoff.ts';
import type { HostAgentDeps } from '../agents/host-agent-deps.ts';

const limitMs = 45_000;
const askEveryMs = 1_000;

/** Waits until the failover targets have learned of the shutdown. Returns the links of those that have not confirmed it. */
export async function awaitFailoverTargets(
  { askLinked, clock }: Pick<HostAgentDeps, 'askLinked' | 'clock'>,
  namespaces: readonly KubernetesObject[],
  signal: AbortSignal,
): Promise<string[]> {
  const armed = new Set(namespaces.flatMap((namespace) => findFailoverTarget(namespace) ?? []));
  const ask = async (heir: string): Promise<void> => {
    const estate = await askLinked(heir, startPermissionPath).then(parseFailoverScope, () => undefined);
    if (estate?.namespaces.length === 0) armed.delete(heir);
  };
  const untilMs = clock.monotonicMs() + limitMs;
  do await Promise.all([...armed].map(ask));
  while (armed.size > 0 && clock.monotonicMs() < untilMs && (await pause(clock, askEveryMs, signal)));
  return [...armed];
}
