import type { NetworkZone } from '../../api/generated/network-zone.ts';
import type { Network } from '../../api/generated/network.ts';
import { spansMembers } from '../../api/network/network.ts';
import type { ZoneContent } from '../../api/network/zone-records.ts';
import type { Draft } from '../draft.ts';
import { blocked, type Step } from '../step.ts';

export interface ZoneSerialDeps {
  readonly buildContent: () => ZoneContent;
  readonly getNetwork: (name: string) => Network | undefined;
  readonly nowMs: () => number;
}

/**
 * Gives each version of the zone's content one serial, so that a secondary server may query any member. A missing
 * network does not block the other records.
 */
export const zoneSerialStep: Step<Draft<NetworkZone>, ZoneSerialDeps> = {
  condition: 'Published',
  run({ spec, status }, { buildContent, getNetwork, nowMs }) {
    const { digest, lines } = buildContent();
    // The serial is at least the current time, so that a recreated zone is newer than the secondaries' copies of the
    // old one.
    if (status.digest !== digest)
      status.serial = Math.max((status.serial ?? 0) + 1, Math.floor(nowMs() / 1_000));
    Object.assign(status, { digest, recordCount: lines.length });
    for (const name of spec.networks ?? []) {
      const network = getNetwork(name);
      if (network === undefined) return blocked('NetworkNotFound', `network "${name}" does not exist`, true);
      if (!spansMembers(network)) {
        const message = `the cluster does not allocate the addresses of network ${name}; it does so only for OVN, and for a bridge in a mode such as vxlan`;
        return blocked('NetworkNotServed', message, true);
      }
    }
    return { kind: 'settled' };
  },
};
