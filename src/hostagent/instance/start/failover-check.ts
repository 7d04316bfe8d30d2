import {
  findFailoverTarget,
  parseFailoverScope,
  startPermissionPath,
  type FailoverScope,
} from '../../../api/link/failover.ts';
import type { KubernetesObject } from '../../../api/meta.ts';
import type { Clock } from '../../../base/clock.ts';
import { describeError } from '../../../base/describe-error.ts';
import { sanitizeAndTruncateLine } from '../../../base/sanitize-line.ts';

/** Sends a GET to a linked cluster, with a short deadline. The response is untrusted. */
export type GetFromLinkedCluster = (link: string, path: string) => Promise<unknown>;

/**
 * Returns why this member may not start the namespace's instances: the namespace's heir, the cluster that it fails over to, may
 * have taken over while the host was off.
 */
export type FindFailoverBlocker = (namespace: KubernetesObject | undefined) => Promise<string | undefined>;

// Responses are cached, because hundreds of instances may be waiting for an unreachable heir.
const askEveryMs = 10_000;
const maxOutputChars = 300;

export function createFailoverCheck(
  ask: GetFromLinkedCluster,
  memberName: string,
  clock: Clock,
): FindFailoverBlocker {
  // Permission to start is cached for the life of this process, because the heir takes over only after it
  // has powered this host off.
  const allowed = new Set<string>();
  const asked = new Map<
    string,
    { readonly atMs: number; readonly answer: Promise<FailoverScope | string> }
  >();
  function hear(heir: string): Promise<FailoverScope | string> {
    const last = asked.get(heir);
    if (last !== undefined && clock.monotonicMs() - last.atMs < askEveryMs) return last.answer;
    const answer = ask(heir, startPermissionPath).then(parseFailoverScope, describeError);
    asked.set(heir, { atMs: clock.monotonicMs(), answer });
    return answer;
  }
  return async (namespace) => {
    const heir = findFailoverTarget(namespace);
    const name = namespace?.metadata.name ?? '';
    if (heir === undefined || allowed.has(`${heir} ${name}`)) return undefined;
    const answer = await hear(heir);
    if (typeof answer === 'string')
      return `its failover target (heir), cluster ${heir}, is unreachable and may have taken over; if you are sure that it has not, run "muster project promote-replica ${name} --no-heir": ${sanitizeAndTruncateLine(answer, maxOutputChars)}`;
    if (!answer.namespaces.includes(name))
      return `its failover target (heir), cluster ${heir}, is not a standby for namespace ${name}: it may have taken over`;
    if (!answer.members.includes(memberName))
      return `its failover target (heir), cluster ${heir}, does not know this member yet`;
    allowed.add(`${heir} ${name}`);
    return undefined;
  };
}
