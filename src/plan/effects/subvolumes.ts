import {
  instances,
  operations,
  snapshots,
  storagePools,
  storageVolumes,
  transfers,
} from '../../api/generated/resources.ts';
import type { SnapshotOf } from '../../api/generated/snapshot.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import { snapshotSources } from '../../api/storage/snapshot-source.ts';
import { findSubvolumeLoss } from '../../api/storage/subvolume-loss.ts';
import type { StoreView } from '../../apiserver/admission/store-view.ts';
import { predictCopy } from '../../operations/plan-copy.ts';
import { volumesOf } from '../../reconcilers/instance/devices.ts';
import { findPool, isVolume, type Disk } from '../../apiserver/admission/disk-places.ts';
import type { Scenario } from '../scenario.ts';
import { expandProfilesInView } from './host-instance-view.ts';

/** Records the moves and copies that take a disk with nested subvolumes to a pool that cannot have them. */
export function forecastSubvolumeLoss(scenario: Scenario): void {
  const view = scenario.viewAfter();
  const check = (subject: KubernetesObject, source: Disk | undefined, to: string | undefined): void => {
    if (source === undefined) return;
    const getPool = (name = '') => view.get(storagePools, { name });
    const message = findSubvolumeLoss(getPool(findPool(scenario.before, source)), getPool(to));
    if (message !== undefined && mayHaveSubvolumes(view, source))
      scenario.note(subject, { type: 'AtRisk', message });
  };
  for (const { before, after } of scenario.listTransitions(instances)) {
    const to = after?.spec.moveToPool;
    if (after !== undefined && to !== undefined) check(after, before, findPool(view, after));
  }
  for (const copy of [...scenario.listCreated(instances), ...scenario.listCreated(storageVolumes)]) {
    const { from } = copy.spec;
    const snapshot =
      from?.kind === snapshots.kind ? view.get(snapshots, { ...copy.metadata, name: from.name }) : undefined;
    if (snapshot !== undefined) check(copy, getDisk(view, snapshot), findPool(view, copy));
  }
  for (const operation of scenario.listCreated(operations)) {
    const source = operation.spec.action === 'Copy' ? getDisk(view, operation) : undefined;
    if (source !== undefined) check(operation, source, findPool(view, predictCopy(operation, source)));
  }
  for (const transfer of scenario.listCreated(transfers)) {
    const { from, to, pool } = transfer.spec;
    // The pools of a linked cluster are not known here.
    if (from === undefined && (to ?? pool) !== undefined)
      check(transfer, getDisk(view, transfer), to === undefined ? pool : undefined);
  }
}

function getDisk(
  view: StoreView,
  { metadata, spec: { of } }: KubernetesObject & { readonly spec: { readonly of: SnapshotOf } },
): Disk | undefined {
  return view.get<Disk>(snapshotSources[of.kind], { ...metadata, name: of.name });
}

/** Only the member can see subvolumes. Docker, which is their common user, needs `security.nesting`. */
function mayHaveSubvolumes(view: StoreView, disk: Disk): boolean {
  if (!isVolume(disk)) return expandProfilesInView(view, disk).security.nesting === true;
  return view
    .list(instances, disk.metadata.namespace)
    .map((one) => expandProfilesInView(view, one))
    .some(
      ({ devices, security }) => security.nesting === true && volumesOf(devices).includes(disk.metadata.name),
    );
}
