import { Plug } from 'lucide';

import { instanceProfiles } from '../../../src/api/defaults.ts';
import {
  instances,
  members,
  profiles,
  storagePools,
  storageVolumes,
} from '../../../src/api/generated/resources.ts';
import type { StoragePool, StoragePoolStatusMember } from '../../../src/api/generated/storage-pool.ts';
import type { StorageVolume } from '../../../src/api/generated/storage-volume.ts';
import { readBytes } from '../../../src/api/placement/demand.ts';
import { isSharedDriver } from '../../../src/api/storage/is-shared-driver.ts';
import { listNames } from '../../api/objects.ts';
import { readObject } from '../../api/read.ts';
import { refer } from '../../model/kinds.ts';
import { changeAll } from '../../objects/change.ts';
import { descriptionColumn, fieldColumn, linkColumn, stateColumn } from '../../objects/columns.tsx';
import type { View } from '../../objects/view.ts';
import { ask } from '../../widgets/ask.tsx';
import { Card, Facts, drawBytesMeter } from '../../widgets/parts.tsx';
import { createImportAction, exportAction, isoCreateAction } from '../disks/disk-actions.tsx';
import { PartsCard, partsColumn } from '../member-parts.tsx';
import { backupsTab } from './restore-point-view.tsx';
import { snapshotAction, snapshotsTab } from './snapshot-view.tsx';

type Fill = Pick<StoragePoolStatusMember, 'totalBytes' | 'usedBytes'>;

/** Sums over all members. A shared pool counts once, because each member reports the same values. */
function fillOf({ spec, status }: StoragePool): Fill {
  const measured = (status?.members ?? []).filter(({ totalBytes }) => totalBytes !== undefined);
  const parts = isSharedDriver(spec.driver) ? measured.slice(0, 1) : measured;
  const sumOf = (key: keyof Fill): number => parts.reduce((sum, part) => sum + (part[key] ?? 0), 0);
  return { usedBytes: sumOf('usedBytes'), totalBytes: sumOf('totalBytes') };
}

function drawFill(name: string, { usedBytes = 0, totalBytes = 0 }: Fill) {
  return totalBytes === 0 ? null : drawBytesMeter(`Usage of ${name}`, usedBytes, totalBytes);
}

export function PoolFill({ pool }: { readonly pool: StoragePool }) {
  return drawFill(pool.metadata.name, fillOf(pool));
}

export const poolView: View<StoragePool> = {
  resource: storagePools,
  loses: 'the pool on every member, once nothing uses it',
  columns: [
    stateColumn,
    fieldColumn('Driver', 'spec.driver', { width: 6 }),
    {
      key: 'used',
      title: 'Used',
      width: 13,
      text: () => '',
      number: (pool) => fillOf(pool).usedBytes,
      draw: (pool) => <PoolFill pool={pool} />,
    },
    partsColumn,
    { ...descriptionColumn, isExtra: true },
  ],
  drawCards: (pool) => (
    <>
      <PartsCard object={pool} more={{ title: 'Used', draw: (part) => drawFill(part.name, part) }} />
      <Card title="Pool">
        <Facts
          facts={[
            ['Driver', pool.spec.driver],
            ['Size', pool.spec.size],
            ...(pool.spec.members ?? []).map(({ name, size }) => [`Size on ${name}`, size] as const),
            ['Default volume size', pool.spec.volumeSize],
          ]}
        />
      </Card>
    </>
  ),
};

function askToAttach({
  metadata: { name: volume, namespace },
  spec: { contentType = 'filesystem' },
}: StorageVolume): void {
  const pathPrompt = { name: 'path', label: 'Mount path', initial: `/mnt/${volume}` } as const;
  ask({
    title: `Attach ${volume}`,
    prompts: [
      { name: 'instance', label: 'Instance', suggest: () => listNames(instances, namespace) },
      ...(contentType === 'filesystem' ? [pathPrompt] : []),
    ],
    confirm: 'Attach',
    async run({ values }) {
      const instance = await readObject(instances, refer(instances, values.instance, namespace));
      // The name of a profile's device would replace that.
      const layers = await Promise.all(
        instanceProfiles(instance.spec).map((name) => readObject(profiles, refer(profiles, name, namespace))),
      );
      const taken = [instance, ...layers].flatMap(({ spec }) => Object.keys(spec.devices ?? {}));
      let device = volume;
      while (taken.includes(device)) device += '-volume';
      const devices = { [device]: { type: 'disk', disk: { volume, path: values.path } } };
      await changeAll(instances, [instance], `Attaching ${volume} to ${values.instance}.`, () => ({
        spec: { devices },
      }));
    },
  });
}

export const volumeView: View<StorageVolume> = {
  resource: storageVolumes,
  title: 'Volumes',
  moreMakers: [createImportAction(storageVolumes), isoCreateAction],
  loses: 'all data on the volume and its snapshots',
  columns: [
    stateColumn,
    linkColumn('Pool', 'spec.pool', storagePools),
    linkColumn('Member', 'status.member', members),
    fieldColumn('Content', 'spec.contentType', { width: 7 }),
    {
      ...fieldColumn('Size', 'spec.size', { width: 6, isNumber: true }),
      number: ({ spec }) => readBytes(spec.size),
    },
  ],
  actions: [
    {
      label: 'Attach',
      icon: Plug,
      isProminent: true,
      right: { verb: 'patch', resource: instances },
      run: ([volume]) => askToAttach(volume),
    },
    snapshotAction,
    exportAction,
  ],
  tabs: [snapshotsTab, backupsTab],
};
