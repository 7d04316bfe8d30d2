import { isDeepStrictEqual } from 'node:util';
import type { Network } from '../../api/generated/network.ts';
import { members, networks } from '../../api/generated/resources.ts';
import { buildAllocationDeps } from '../../controllers/network.ts';
import { isDeleting } from '../../reconcilers/finalizers.ts';
import { allocateSubnets } from '../../reconcilers/network/allocation.ts';
import type { Scenario } from '../scenario.ts';

/** Gives written networks the subnets that their controller would allocate, or records why it would not. */
export function assumeSubnets(scenario: Scenario): void {
  const written = scenario
    .listTransitions(networks)
    .flatMap(({ before, after }) =>
      after === undefined || isDeepStrictEqual(before && readAddressing(before), readAddressing(after))
        ? []
        : after,
    );
  // A network may be waiting for a subnet that a later network in the plan releases.
  const waiting = written.filter((network) => allocate(scenario, network) !== undefined);
  for (const network of waiting) {
    const message = allocate(scenario, network);
    if (message !== undefined) scenario.note(network, { type: 'Blocked', message });
  }
}

/** Returns the obstacle, if there is one. */
function allocate(scenario: Scenario, network: Network): string | undefined {
  const view = scenario.viewAfter();
  const draft = { ...network, status: { ...network.status } };
  const deps = buildAllocationDeps({
    networks: { list: () => view.list(networks).filter(({ metadata }) => !isDeleting(metadata)) },
    members: { list: () => view.list(members) },
  });
  const outcome = allocateSubnets(draft, deps);
  scenario.put(networks, draft);
  return outcome.kind === 'settled' ? undefined : outcome.message;
}

function readAddressing({ spec: { ipv4, ipv6, uplink } }: Network): object {
  return { ipv4, ipv6, uplink };
}
