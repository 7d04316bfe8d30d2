import { isWitness } from '../../api/cluster/witness.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import { keyOf } from '../../api/resource.ts';
import type { Informer } from '../../runtime/informer.ts';
import { type KeyStream, relatedKeys } from '../../runtime/key-stream.ts';
import type { AgentInformers } from '../shared/informers.ts';

/**
 * Whether this member is a witness, and may remove its pools, networks and services. An instance or a volume that was placed
 * here at the moment when the role was added still needs them.
 */
export function isInWitnessMode(informers: AgentInformers, memberName: string): boolean {
  const { arriving, arrivingVolumes, instances, members, standbys, volumes } = informers;
  const member = members.get(memberName);
  return (
    isWitness(member) &&
    member?.status?.strays === undefined &&
    [arriving, arrivingVolumes, instances, standbys, volumes].every(
      (informer) => informer.list().length === 0,
    )
  );
}

/** Emits the keys of all these objects when this member gains or loses the role. */
export function requeueOnWitnessChange(
  { members }: Pick<AgentInformers, 'members'>,
  objects: Informer<KubernetesObject>,
): KeyStream {
  return relatedKeys(members, ({ before, after }) =>
    isWitness(before) === isWitness(after) ? [] : objects.list().map(keyOf),
  );
}
