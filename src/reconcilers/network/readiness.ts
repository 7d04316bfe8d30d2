import type { Network, NetworkStatusMember } from '../../api/generated/network.ts';
import { lacksParent } from '../../api/network/parent-network.ts';
import { createdOnMembers, type ReadyDeps } from '../created-on-members.ts';
import type { Draft } from '../draft.ts';
import { formatTruncatedNames } from '../in-use.ts';
import { blocked, type Step } from '../step.ts';

/** A blocking firewall is reported but leaves the network ready: it is only inferred from its rules, and may be intentional. */
export const readinessStep: Step<Draft<Network>, ReadyDeps> = {
  condition: 'Ready',
  run(draft, { listOnlineMembers }) {
    const { members = [] } = draft.status;
    const online = listOnlineMembers();
    if (online.length > 0 && online.every((member) => lacksParent(draft, member))) {
      const message = 'it has no parent on any online member; set an interface in spec.parent';
      return blocked('NoParent', message, true);
    }
    const outcome = createdOnMembers(members, online, draft.metadata.generation);
    const cut = describeCutPairs(members, online);
    if (outcome.kind === 'settled' && cut !== undefined) return blocked('TunnelBlocked', cut);
    const probing = members.filter((one) => one.probing === true && online.includes(one.name));
    if (outcome.kind === 'settled' && probing.length > 0)
      return blocked(
        'Creating',
        `probing the tunnels of ${formatTruncatedNames(probing.map(({ name }) => name))}`,
      );
    const walled = members.filter(({ firewall }) => firewall !== undefined).map(({ name }) => name);
    if (outcome.kind !== 'settled' || walled.length === 0) return outcome;
    return {
      kind: 'settled',
      message: `a firewall on ${formatTruncatedNames(walled)} blocks its traffic; "muster doctor" shows what to do`,
    };
  },
};

/** Names the pairs of online members whose probes fail. */
function describeCutPairs(
  parts: readonly NetworkStatusMember[],
  online: readonly string[],
): string | undefined {
  const cuts = parts
    .flatMap(({ name, unreachable = [] }) =>
      unreachable.map(({ member, message }) => ({ pair: [name, member].toSorted(), message })),
    )
    .filter(({ pair }) => pair.every((name) => online.includes(name)));
  const pairs = new Set(cuts.map(({ pair }) => pair.join(' to ')));
  return (
    cuts[0] &&
    `the tunnel from ${formatTruncatedNames([...pairs].toSorted())} does not work: ${cuts[0].message}`
  );
}
