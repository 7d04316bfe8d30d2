import type { NetworkForward } from '../../api/generated/network-forward.ts';
import { isOvn, ovnDatabases } from '../../api/network/ovn.ts';
import { awaitsDrainAckFrom } from '../../api/policy/draining.ts';
import { acknowledgeForward } from '../../workflows/acknowledge-forward.ts';
import type { ControllerInformers } from '../informers.ts';
import type { OvnControllerContext } from './ovn-controller-context.ts';
import type { OvsdbConnection } from './ovsdb-connection.ts';

const pollMs = 50;
// Poll the chassis only this often per pass, because other changes to the networks wait meanwhile.
const pollsMax = 20;

/** The forwards on OVN networks with a removal that some member has not acknowledged. */
export function listUnacknowledged({ forwards, networks }: ControllerInformers): readonly NetworkForward[] {
  return forwards.list().filter((forward) => {
    const network = networks.get(forward.spec.network);
    return network !== undefined && isOvn(network) && listAwaited(forward).length > 0;
  });
}

/**
 * Increments `nb_cfg` after these forwards were written, as `ovn-nbctl --wait=hv` does. Each chassis reports that number once
 * it has installed the flows. It is incremented only once per set of revisions, or a slow chassis would never catch up.
 */
export async function incrementNbCfg(
  term: OvnControllerContext,
  northbound: OvsdbConnection,
  forwards: readonly NetworkForward[],
): Promise<void> {
  const revisions = forwards.map(({ metadata, status }) => `${metadata.uid} ${status?.revision}`).join();
  if (forwards.length === 0 || term.barrier?.revisions === revisions) return;
  const table = { table: 'NB_Global', where: [] };
  const [, selected] = await northbound.transact(ovnDatabases.northbound.schema, [
    { op: 'mutate', ...table, mutations: [['nb_cfg', '+=', 1]] },
    { op: 'select', ...table, columns: ['nb_cfg'] },
  ]);
  term.barrier = { revisions, nbCfg: Number(selected?.rows?.[0]?.['nb_cfg']) };
}

/** Acknowledges the forwards for each member whose chassis has passed the barrier. Waits up to a second for all of them. */
export async function acknowledgeForwards(
  { barrier, clock, clusterApi, informers }: OvnControllerContext,
  southbound: OvsdbConnection,
  forwards: readonly NetworkForward[],
  signal: AbortSignal,
): Promise<void> {
  const behind = new Set(forwards.flatMap(listAwaited));
  for (let poll = 0; behind.size > 0 && poll < pollsMax; poll += 1) {
    await clock.sleep(pollMs, signal);
    const [found] = await southbound.transact(ovnDatabases.southbound.schema, [
      { op: 'select', table: 'Chassis_Private', where: [['nb_cfg', '<', barrier?.nbCfg]], columns: ['name'] },
    ]);
    const late = new Set(found?.rows?.map(({ name }) => name));
    for (const member of behind)
      if (!late.has(informers.members.get(member)?.status?.ovn?.chassis)) behind.delete(member);
  }
  await Promise.all(
    forwards.map((forward) => {
      const done = listAwaited(forward).filter((member) => !behind.has(member));
      return acknowledgeForward(clusterApi, forward, done, signal);
    }),
  );
}

function listAwaited(forward: NetworkForward): readonly string[] {
  return (forward.status?.members ?? []).filter((member) => awaitsDrainAckFrom(forward, member));
}
