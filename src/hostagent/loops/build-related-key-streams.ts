import type { Member } from '../../api/generated/member.ts';
import { isMemberOffline } from '../../api/healing/is-member-offline.ts';
import { listStrayIdsToDiscard } from '../../api/healing/strays.ts';
import { readReplicaState } from '../../api/link/replica.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import { formatKey, keyInNamespaceOf, keyOf } from '../../api/resource.ts';
import type { Informer, InformerChange } from '../../runtime/informer.ts';
import { listKeysWhere, mergeKeys, ownKeys, relatedKeys, type KeyStream } from '../../runtime/key-stream.ts';
import { hasSpecChanged } from '../../runtime/what-changed.ts';
import type { AgentTools } from '../shared/agent-tools.ts';
import type { AgentInformers } from '../shared/informers.ts';
import { listAffectedNetworks } from '../instance/spec/network-ports.ts';
import { changeAffectsMember } from '../shared/member-part-agent.ts';
import { changeAffectsHost } from '../agents/member-agent.ts';

const quietMs = 50;

/** Builds the key streams that requeue an instance, volume, network or the Member when a related object changes. */
export function buildRelatedKeyStreams(informers: AgentInformers, { clock, memberName }: AgentTools) {
  const { arriving, arrivingVolumes, leaving, clusters, instances, networks, ports } = informers;
  const { members, namespaces, snapshots, volumes } = informers;
  const concernsThis = changeAffectsMember(memberName);
  const onChangeOf = <T extends KubernetesObject>(
    changed: Informer<T>,
    own: Informer<KubernetesObject>,
    matters: (change: InformerChange<T>) => boolean = () => true,
  ): KeyStream =>
    relatedKeys(changed, (change) => (matters(change) ? own.list().map(keyOf) : []), { quietMs, clock });
  return {
    instanceKeys: mergeKeys(
      // An instance that is created from a snapshot, or restored to one, may be waiting for it.
      relatedKeys(snapshots, ({ after }) =>
        after?.status?.takenAt === undefined
          ? []
          : listKeysWhere(instances, ({ metadata, spec }) => {
              const names = [spec.from?.name, spec.restore?.snapshot];
              return metadata.namespace === after.metadata.namespace && names.includes(after.metadata.name);
            }),
      ),
      relatedKeys(ports, ({ before, after: port = before }) =>
        port?.spec.member === memberName ? [keyInNamespaceOf(port, port.spec.instance)] : [],
      ),
      ownKeys(arriving, ({ after }) => after?.status?.member !== memberName),
      ownKeys(leaving, ({ after }) => after?.status?.member !== memberName),
      onChangeOf(clusters, instances, hasSpecChanged),
      onChangeOf(
        namespaces,
        instances,
        ({ before, after }) => readReplicaState(before).since !== readReplicaState(after).since,
      ),
      // A user may have asked to discard stray instances.
      relatedKeys(members, ({ before, after }) =>
        hasOtherDiscards(before, after) ? (after?.status?.strays ?? []).map(formatKey) : [],
      ),
      // Requeues all instances when the member is no longer considered unreachable, because its status reports count again.
      relatedKeys(members, ({ before, after }) =>
        isMemberOffline(before) && !isMemberOffline(after) ? instances.list().map(keyOf) : [],
      ),
    ),
    // A volume that is created from a snapshot, or restored to one, may be waiting for it.
    volumeKeys: mergeKeys(
      ownKeys(volumes),
      ownKeys(arrivingVolumes),
      relatedKeys(members, ({ before, after }) =>
        hasOtherDiscards(before, after) ? (after?.status?.strayVolumes ?? []).map(formatKey) : [],
      ),
      onChangeOf(snapshots, volumes, ({ after }) => after?.status?.takenAt !== undefined),
    ),
    networkKeys: mergeKeys(
      ownKeys(networks, concernsThis),
      relatedKeys(clusters, (change) =>
        hasSpecChanged(change) ? listKeysWhere(networks, ({ spec }) => spec.raw !== undefined) : [],
      ),
      relatedKeys(ports, (change) => listAffectedNetworks(change, memberName), { quietMs, clock }),
    ),
    // The Member is requeued with networks, because a bridge that is still being created looks like one of the host's own.
    memberKeys: mergeKeys(
      ownKeys(members, changeAffectsHost),
      relatedKeys(clusters, ({ before, after }) =>
        before?.status?.upgradeHold?.level === after?.status?.upgradeHold?.level ? [] : [memberName],
      ),
      relatedKeys(networks, (change) => (concernsThis(change) ? [memberName] : []), { quietMs, clock }),
    ),
  };
}

function hasOtherDiscards(before: Member | undefined, after: Member | undefined): boolean {
  return listStrayIdsToDiscard(before).join() !== listStrayIdsToDiscard(after).join();
}
