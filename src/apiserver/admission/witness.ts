import { isWitness } from '../../api/cluster/witness.ts';
import type { Member } from '../../api/generated/member.ts';
import { members } from '../../api/generated/resources.ts';
import { musterGroup } from '../../api/meta.ts';
import { findReferences, resourceOfKind, type Referrer } from '../../api/references/find-references.ts';
import { formatKey, keyOf } from '../../api/resource.ts';
import { formatTruncatedList } from '../../base/format-truncated-list.ts';
import { forbiddenWrite } from '../registry/refusals.ts';
import { prefixOf, storageKey } from '../registry/storage-key.ts';
import type { AdmissionRule } from './admission-rule.ts';
import { viewStore, type StoreView } from './store-view.ts';

/** The references to a Member that give it something to run or to store, by kind. None of them may name a witness. */
export const workloadFields: Readonly<Record<string, readonly string[]>> = {
  CephCluster: ['status.monitors.*.member'],
  CephDisk: ['spec.member'],
  Cluster: ['status.ovn.databases.*.member'],
  Image: ['spec.source.member'],
  Instance: [
    'spec.placement.member',
    'spec.standby.member',
    'status.evacuation.from',
    'status.member',
    'status.move.from',
    'status.move.to',
    'status.spareDisk.member',
    'status.standby.member',
  ],
  InstanceSet: ['spec.template.spec.placement.member', 'spec.template.spec.standby.member'],
  Network: ['spec.bgp.peers.*.members.*', 'spec.members.*.name'],
  Snapshot: ['status.member'],
  StoragePool: ['spec.members.*.name'],
  StorageVolume: ['spec.member', 'status.member', 'status.move.to'],
  TrashItem: ['spec.member'],
};

const returnField = 'status.evacuation.from';

/** A member that becomes a witness removes its part of these kinds by itself. */
const selfRemoving: ReadonlySet<string> = new Set(['Image', 'Network', 'StoragePool']);

/** Rejects a spec that newly gives a witness something to run or to store. */
export const admitWorkloadOnWitness: AdmissionRule = (
  { kind, object, place, stored, subresource },
  { store },
) => {
  if (kind.served.group !== musterGroup || object === undefined || subresource !== undefined)
    return undefined;
  const before = stored as Referrer | undefined; // validated when it was stored
  const after = object as unknown as Referrer; // validated before admission
  const known = before === undefined ? [] : listAssignments(before);
  for (const { field, member } of listAssignments(after)) {
    if (known.some((one) => one.member === member)) continue;
    if (isWitness(viewStore(store).get(members, { name: member })))
      throw forbiddenWrite(
        kind,
        place.name,
        `${field}: member ${member} is a witness, which runs and stores nothing`,
      );
  }
  return undefined;
};

/** Lets a member become a witness only while nothing depends on it. */
export const admitWitnessRole: AdmissionRule = ({ kind, object, place, stored }, { store }) => {
  if (kind.prefix !== prefixOf(members) || object === undefined || stored === undefined) return undefined;
  const before = stored as unknown as Member; // validated when it was stored
  const after = object as unknown as Member; // validated before admission
  if (isWitness(before) || !isWitness(after)) return undefined;
  const view = viewStore(store);
  const refuse = (why: string): Error =>
    forbiddenWrite(kind, place.name, `it cannot become a witness: ${why}`);
  const host = view
    .list(members)
    .find((one) => one.metadata.name !== place.name && one.status?.id !== undefined && !isWitness(one));
  if (host === undefined) throw refuse('no other member could run instances');
  const workloads = listWorkloads(view, before, after);
  if (workloads.length > 0) throw refuse(describeWorkloads(place.name, workloads));
  // Two members must not become witnesses at once, each relying on the other.
  const key = storageKey(kind.prefix, host.metadata);
  return { conditions: [{ key, revision: store.get(key)?.revision ?? 0 }] };
};

interface Workload {
  readonly name: string;
  /** Whether it is only an evacuated instance that would return to the member. */
  readonly isAway: boolean;
}

function listWorkloads(view: StoreView, { metadata, status }: Member, { spec }: Member): readonly Workload[] {
  const objects = Object.keys(workloadFields)
    .filter((kind) => !selfRemoving.has(kind))
    .flatMap((kind) => view.list(resourceOfKind(kind)));
  const strays = [...(status?.strays ?? []), ...(status?.strayVolumes ?? [])];
  // Instances keep their record for a later restore, but none is due to return.
  const isReturnSkipped = spec.evacuated !== true && spec.evacuation?.skipReturn === true;
  return [
    ...objects.flatMap((object) => {
      const fields = listAssignments(object).flatMap(({ field, member }) =>
        member === metadata.name ? field : [],
      );
      const field = fields.find((one) => one !== returnField) ?? (isReturnSkipped ? undefined : fields[0]);
      return field === undefined
        ? []
        : { name: `${object.kind} ${keyOf(object)} (${field})`, isAway: field === returnField };
    }),
    ...strays.map((stray) => ({ name: `the stray ${formatKey(stray)}`, isAway: false })),
  ];
}

/** Suggests to end the evacuation only once that is all that is left to do. */
function describeWorkloads(member: string, workloads: readonly Workload[]): string {
  const present = workloads.filter(({ isAway }) => !isAway);
  const names = formatTruncatedList((present.length > 0 ? present : workloads).map(({ name }) => name));
  return present.length > 0
    ? `it is still needed by ${names}; move, change or delete that first`
    : `${names} would return to it; end the evacuation with "muster cluster restore ${member} --action skip"`;
}

function listAssignments(object: Referrer): readonly { readonly field: string; readonly member: string }[] {
  const paths = workloadFields[object.kind];
  if (paths === undefined) return [];
  return findReferences(
    object,
    ({ kinds, path }) => kinds.includes(members.kind) && paths.includes(path.join('.')),
  ).flatMap(({ field, targets }) =>
    targets.map(({ name }) => ({ field: field.path.join('.'), member: name })),
  );
}
