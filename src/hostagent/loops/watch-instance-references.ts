import { isTrue } from '../../api/conditions.ts';
import { instanceProfiles } from '../../api/defaults.ts';
import type { Instance, InstanceDevice } from '../../api/generated/instance.ts';
import { expandInstance } from '../../api/instance/expand-instance.ts';
import type { KubernetesObject, ObjectMeta } from '../../api/meta.ts';
import { isVolumeLeavingMember } from '../../api/placement/move.ts';
import { keyInNamespaceOf } from '../../api/resource.ts';
import type { Informer, InformerChange } from '../../runtime/informer.ts';
import { listKeysWhere, mergeKeys, relatedKeys, type KeyStream } from '../../runtime/key-stream.ts';
import { oldAndNewObjects, affectsDependents, hasSpecChanged } from '../../runtime/what-changed.ts';
import type { AgentTools } from '../shared/agent-tools.ts';
import type { AgentInformers } from '../shared/informers.ts';
import { changeAffectsNetworks } from '../instance/spec/network-ports.ts';
import { changeAffectsInstancesOn } from '../shared/member-part-agent.ts';

type Tools = Pick<AgentTools, 'clock' | 'memberName'>;

const quietMs = 50;
// A new, stopped instance does not need its NICs yet, so the creation of its disk goes first.
const newNicQuietMs = 500;

/** Emits the keys of this member's instances that use a changed object, or that have not settled and may be waiting for it. */
export function watchInstanceReferences(informers: AgentInformers, { clock, memberName }: Tools): KeyStream {
  const { clusterVolumes, images, instances, leaving, networks, pools, profiles, restrictions, volumes } =
    informers;
  const servesThis = changeAffectsInstancesOn(memberName);
  const on = <T extends KubernetesObject>(
    changed: Informer<T>,
    matters: (change: InformerChange<T>) => boolean,
    uses: (instance: Instance, used: ObjectMeta) => boolean,
  ): KeyStream => {
    const toKeys = (change: InformerChange<T>): readonly string[] => {
      const used = oldAndNewObjects(change)[0]?.metadata;
      if (used === undefined || !matters(change)) return [];
      return listKeysWhere(instances, (instance) => {
        const { namespace } = instance.metadata;
        return (used.namespace ?? namespace) === namespace && (!isSettled(instance) || uses(instance, used));
      });
    };
    return relatedKeys(changed, toKeys, { quietMs, clock });
  };
  const hasDevice = (instance: Instance, matches: (device: InstanceDevice) => boolean): boolean =>
    listDevices(instance, profiles)?.some(matches) ?? true;
  const usesVolume = (instance: Instance, { name }: ObjectMeta): boolean =>
    hasDevice(instance, ({ disk }) => disk?.volume === name);
  const listTaken = (instance: Instance | undefined): readonly string[] => {
    const move = instance?.status?.move;
    return (move?.sharedVolumes ?? []).filter((name) => isVolumeLeavingMember(move, name, memberName));
  };
  return mergeKeys(
    on(images, servesThis, ({ spec }, { name }) => spec.image === name),
    on(profiles, hasSpecChanged, ({ spec }, { name }) => instanceProfiles(spec).includes(name)),
    on(restrictions, hasSpecChanged, () => true),
    on(pools, servesThis, () => true),
    on(networks, servesThis, (one, { name }) => hasDevice(one, ({ nic }) => nic?.network === name)),
    on(volumes, affectsDependents, usesVolume),
    on(clusterVolumes, affectsDependents, usesVolume),
    // A volume that a failed or cancelled live move leaves here can be attached again.
    relatedKeys(leaving, ({ before, after }) => {
      const freed = listTaken(before).filter((name) => !listTaken(after).includes(name));
      if (freed.length === 0) return [];
      return listKeysWhere(
        instances,
        (instance) =>
          instance.metadata.namespace === before?.metadata.namespace &&
          freed.some((name) => usesVolume(instance, { name })),
      );
    }),
  );
}

/** Emits the keys of the networks on which a changed instance has or had a NIC, and of networks that are being deleted. */
export function watchNicNetworks(
  { instances, networks, profiles }: AgentInformers,
  { clock }: Tools,
): KeyStream {
  const toKeys = (change: InformerChange<Instance>): readonly string[] => {
    if (!changeAffectsNetworks(change)) return [];
    const sides = oldAndNewObjects(change).map((instance) => listDevices(instance, profiles));
    const isUsed = (name: string): boolean =>
      sides.some((devices) => devices?.some(({ nic }) => nic?.network === name) ?? true);
    return listKeysWhere(
      networks,
      ({ metadata }) => metadata.deletionTimestamp !== undefined || isUsed(metadata.name),
    );
  };
  const isNew = ({ before }: InformerChange<Instance>): boolean => before === undefined;
  return mergeKeys(
    relatedKeys(instances, (change) => (isNew(change) ? [] : toKeys(change)), { quietMs, clock }),
    relatedKeys(instances, (change) => (isNew(change) ? toKeys(change) : []), {
      quietMs: newNicQuietMs,
      clock,
    }),
  );
}

/** Returns undefined while a profile is missing, because that profile could define any device. */
function listDevices(instance: Instance, profiles: AgentInformers['profiles']): InstanceDevice[] | undefined {
  const expansion = expandInstance(instance, (name) => profiles.get(keyInNamespaceOf(instance, name)));
  return expansion.kind === 'expanded' ? [...expansion.instance.devices.values()] : undefined;
}

function isSettled({ metadata, status }: Instance): boolean {
  return isTrue(status, 'Ready') && status?.move === undefined && metadata.deletionTimestamp === undefined;
}
