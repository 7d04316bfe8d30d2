import type { Instance } from '../../api/generated/instance.ts';
import type { NetworkForwardStatus } from '../../api/generated/network-forward.ts';

export interface DrainingDeps {
  /** Lists the instances in the forward's namespace. */
  readonly listInstances: () => readonly Instance[];
  /** Lists the online members that have the forward's network. */
  readonly listForwardingMembers: () => readonly string[];
}

type Draining = Pick<NetworkForwardStatus, 'acknowledged' | 'draining' | 'members' | 'revision'>;

const maxDraining = 200;

/**
 * Lists the forward's draining targets: instances that were removed from it but still run. Each has the revision that members
 * must acknowledge before it may stop. `status` already has the new targets. An undefined field is removed from the status.
 */
export function planDraining(
  before: NonNullable<NetworkForwardStatus['targets']>,
  status: NetworkForwardStatus,
  { listForwardingMembers, listInstances }: DrainingDeps,
): Draining {
  const targets = new Set(status.targets?.map(({ instance }) => instance));
  const up = new Set(
    listInstances().flatMap((one) => (mayHaveOpenConnections(one) ? one.metadata.name : [])),
  );
  const isDraining = ({ instance }: { readonly instance: string }): boolean =>
    up.has(instance) && !targets.has(instance);
  const revision = (status.revision ?? 0) + 1;
  const removed = before.filter(isDraining).map(({ instance, address }) => ({ instance, address, revision }));
  const draining = [...(status.draining ?? []).filter(isDraining), ...removed].slice(-maxDraining);
  if (draining.length === 0) return { draining: undefined, members: undefined, acknowledged: undefined };
  const members = listForwardingMembers().toSorted();
  return { draining, members, ...(removed.length > 0 && { revision }) };
}

/** Whether the instance may have open connections. */
export function mayHaveOpenConnections({ status }: Instance): boolean {
  return status?.state === 'Running' || status?.state === 'Stopping';
}
