import { limitRanges, resourceQuotas, secrets } from '../../api/builtin.ts';
import * as ours from '../../api/generated/resources.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import { keyOf, type Resource } from '../../api/resource.ts';
import { isKind } from './kind-rules.ts';
import type { ExportPlan } from './plan-export.ts';

/** Something that the manifests do not carry, what to do about it, and the objects that it concerns. */
export interface ExportNote {
  readonly text: string;
  /** Undefined for a note about no particular object. */
  readonly about?: readonly string[];
}

export function listNotes(plan: ExportPlan, isEncrypted: boolean): readonly ExportNote[] {
  const { manifests, repositories } = plan;
  const name = <T extends KubernetesObject>(resource: Resource<T>, isChosen = (_object: T) => true) =>
    manifests.flatMap(({ object }) =>
      isKind(object, resource) && isChosen(object) ? [describe(object)] : [],
    );
  const notes: readonly ExportNote[] = [
    {
      text: 'Disks, snapshots and the trash are not exported, so a new cluster starts with new disks. To keep the data, restore a backup.',
    },
    {
      text: 'Hosts are not exported: join them under the same names. Until they have joined, a commit that has their Members is refused.',
    },
    {
      text: 'These Secrets are left out. Pass --age RECIPIENT to export them encrypted:',
      about: isEncrypted ? [] : name(secrets),
    },
    {
      text: 'These images are left out. Carry each with "muster image export", and "muster image import --alias NAME":',
      about: plan.importedImages.map(describe),
    },
    {
      text: 'These need their file in the import directory of their member:',
      about: name(ours.images, ({ spec }) => spec.source.file !== undefined),
    },
    {
      text: 'These wait for the source in their spec.from. Restore them from a backup, or import them:',
      about: [
        ...name(ours.instances, ({ spec }) => (spec.from?.kind ?? 'Empty') !== 'Empty'),
        ...name(ours.storageVolumes, ({ spec }) => spec.contentType === 'iso'),
      ],
    },
    {
      text: 'These are left out, because they have no image. Restore them from a backup:',
      about: plan.sourceless.map(describe),
    },
    {
      text: 'The trust of a link is not exported. Link the new cluster with a new token or pre-shared key:',
      about: name(ours.clusterLinks),
    },
    {
      text: 'Kubeconfigs and tokens are valid only for this cluster. Issue new ones for:',
      about: name(ours.identities, ({ spec }) => spec.certificates === undefined),
    },
    {
      text: 'These act on things outside the cluster. Change them before a second cluster applies them:',
      about: [
        ...[ours.backupSchedules, ours.cephDisks, ours.fenceDevices].flatMap((one) =>
          name<KubernetesObject>(one),
        ),
        ...name(ours.storagePools, ({ spec }) => (spec.ceph ?? spec.cephfs ?? spec.nfs) !== undefined),
        ...name(ours.clusters, ({ spec }) => spec?.virtualAddress !== undefined),
      ],
    },
    {
      text: 'A new cluster gets this pool from "muster init", and cannot change its driver or options. Give it the same in the preseed:',
      about: name(ours.storagePools, ({ metadata }) => metadata.name === 'local'),
    },
    {
      text: 'A new cluster has these default objects, which no manifest can remove. Delete them there:',
      about: plan.deletedDefaults.map(describe),
    },
    {
      text: 'In a new cluster, Git applies these limits first. If instances are older than their limit, commit it after them:',
      about: [limitRanges, resourceQuotas, ours.restrictions].flatMap((one) => name<KubernetesObject>(one)),
    },
    {
      text: 'A manifest cannot name an owner, so in a new cluster these are not deleted with theirs:',
      about: manifests.flatMap(({ live }) => (live.metadata.ownerReferences?.length ? [describe(live)] : [])),
    },
    {
      text: 'These are left out and their objects are exported, because the export takes their place:',
      about: repositories.replaced.map(describe),
    },
    {
      text: 'The objects of these are left out, because a new cluster gets them from Git:',
      about: repositories.kept.map(describe),
    },
  ];
  return notes.filter(({ about }) => about?.length !== 0);
}

function describe(object: KubernetesObject): string {
  return `${object.kind} ${keyOf(object)}`;
}
