import { degradedCondition, findCondition } from '../../api/conditions.ts';
import { formatKey, keyOf } from '../../api/resource.ts';
import { mergeKeys } from '../../runtime/key-stream.ts';
import type { HostAgentDeps } from '../agents/host-agent-deps.ts';
import type { AgentInformers } from '../shared/informers.ts';
import { HealthMonitor } from '../instance/health/health-monitor.ts';
import { parseInstanceHostName } from '../shared/instance-names.ts';
import { createSpaceReader } from '../storage/space-reader.ts';
import { queueOf } from './loop.ts';

/** Checks the running instances' workloads, and records an Event for each new trouble. `wake` has the status follow. */
export function createHealthLoop(
  deps: HostAgentDeps,
  { instances, members }: AgentInformers,
  wake: (key: string) => void,
) {
  const { clock, events, host, memberName } = deps;
  const monitor = new HealthMonitor({
    clock,
    driver: host.instances,
    readSpace: createSpaceReader(host.commands, clock),
    isLxcfsRunning: () => findCondition(members.get(memberName)?.status, 'LxcfsRunning')?.status !== 'False',
    onChange(hostName, added) {
      const name = parseInstanceHostName(hostName);
      const instance = name && instances.get(formatKey(name));
      if (instance === undefined) return;
      const told = findCondition(instance.status, degradedCondition);
      for (const { message, reason } of added) events.record(instance, 'Warning', reason, message);
      if (added.length > 0 || told !== undefined) wake(keyOf(instance));
    },
  });
  const queue = queueOf(deps, 'instance health', 1, async (_key, signal) => ({
    recheckMs: await monitor.check(signal),
  }));
  if (host.hasKernel === true) queue.add(memberName);
  return { monitor, queue, keys: mergeKeys() };
}
