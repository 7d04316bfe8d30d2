import { join } from 'node:path';
import { secrets } from '../../api/builtin.ts';
import {
  hostSettingConditions,
  withSettingProblems,
  type SettingProblem,
} from '../../api/cluster/settings-applied.ts';
import { clusterSettings } from '../../api/defaults.ts';
import type { NetworkZone, NetworkZoneStatusMember } from '../../api/generated/network-zone.ts';
import { members as memberResource, networkZones as resource } from '../../api/generated/resources.ts';
import { clusterName, systemNamespace } from '../../api/names.ts';
import { buildZoneContent, zoneKeysSecret } from '../../api/network/zone-records.ts';
import { keyOf } from '../../api/resource.ts';
import { changedDnsZoneKeys } from '../../workflows/changed-dns-zone-keys.ts';
import { debouncedKeys, mergeKeys, ownKeys } from '../../runtime/key-stream.ts';
import { hasSpecChanged } from '../../runtime/what-changed.ts';
import { commitDraft } from '../shared/agent-tools.ts';
import { isHostError } from '../exec/host-error.ts';
import type { HostAgentDeps } from '../agents/host-agent-deps.ts';
import type { AgentInformers } from '../shared/informers.ts';
import { changeAffectsMember, createMemberPartAgent } from '../shared/member-part-agent.ts';
import { createRecordStore } from '../shared/record-store.ts';
import { buildPeersConfig, buildZoneFile } from '../zone/knot-config.ts';
import { queueOf } from './loop.ts';

const quietMs = 1_000;

/** Every member serves every zone, so that a secondary can have several primaries. */
export function createZoneLoop(deps: HostAgentDeps, { clusters, members, ports, zones }: AgentInformers) {
  const { clock, clusterApi, host, memberName } = deps;
  const records = createRecordStore<{ readonly uid: string }>(join(host.places.records, 'zones'));

  async function report(problems: readonly SettingProblem[], signal: AbortSignal): Promise<void> {
    const stored = members.get(memberName);
    if (stored === undefined) return;
    const draft = withSettingProblems(stored, hostSettingConditions.zonePort, problems, clock.now());
    await commitDraft(deps, memberResource, stored, draft, signal);
  }

  async function serve(zone: NetworkZone, signal: AbortSignal): Promise<NetworkZoneStatusMember> {
    const { name, uid = '' } = zone.metadata;
    await records.put(name, { uid });
    const keys = zone.spec.peers.some(({ signed }) => signed === true)
      ? await clusterApi.get(secrets, { namespace: systemNamespace, name: zoneKeysSecret }, signal)
      : undefined;
    const { digest, lines } = buildZoneContent(zone, zones.list(), ports.list());
    const served = {
      name,
      port: clusterSettings(clusters.get(clusterName)).zonePort,
      peersConfig: buildPeersConfig(zone, host.zones.directory, keys?.data ?? {}),
      // The file is written only if this member computes the controller's digest, because a serial must identify
      // one content.
      zoneFile: digest === zone.status?.digest ? buildZoneFile(zone, lines) : undefined,
    };
    const isServed = await host.zones.serve(served, signal).catch(async (error: unknown) => {
      if (isHostError(error, 'InUse'))
        await report([{ reason: 'PortInUse', message: error.message }], signal);
      throw error;
    });
    if (isServed) await report([], signal);
    const isOfThisSpec = served.zoneFile !== undefined || hasServed(zone, memberName);
    return { name: memberName, state: isServed && isOfThisSpec ? 'Created' : 'Pending' };
  }

  const reconcile = createMemberPartAgent(deps, {
    resource,
    records,
    informer: zones,
    isUsedHere: () => false,
    create: (zone, _record, signal) => serve(zone, signal),
    async tearDown(name, _record, signal) {
      await host.zones.remove(name, signal);
      await report([], signal);
    },
  });
  const listKeys = () => zones.list().map(keyOf);
  const keys = mergeKeys(
    ownKeys(zones, changeAffectsMember(memberName)),
    changedDnsZoneKeys(zones, ports, clock),
    debouncedKeys(clusters, hasSpecChanged, listKeys, { quietMs, clock }),
  );
  return { queue: queueOf(deps, 'zones', 1, reconcile), records, keys };
}

function hasServed({ metadata, status }: NetworkZone, memberName: string): boolean {
  const part = status?.members?.find(({ name }) => name === memberName);
  return part?.state === 'Created' && part.observedGeneration === metadata.generation;
}
