import { randomBytes } from 'node:crypto';
import type { Snapshot } from '../../../api/generated/snapshot.ts';
import type { StorageVolume } from '../../../api/generated/storage-volume.ts';
import { nameVolumeSnapshot } from '../../../api/storage/snapshot-source.ts';
import type { ClusterConnection } from '../../cluster-connection.ts';
import { getSnapshot } from '../../instances/snapshot-access.ts';
import type { SizeFlags } from '../../program/flags.ts';
import { takeSnapshotOf } from '../../instances/take-snapshot.ts';
import { namesLink, transferVolume, type TransferFlags } from '../../replication/transfer.ts';
import { UsageError } from '../../usage-error.ts';
import {
  getVolume,
  makeVolume,
  requireMade,
  requirePlace,
  waitForVolume,
  type TargetFlags,
} from '../../volume-access.ts';
import { removeSnapshot } from '../instance/instance-snapshots.ts';
import { allOrNothing } from '../../import/all-or-nothing.ts';

/** `POOL/VOLUME` or `POOL/VOLUME/SNAPSHOT`, and where it goes: `POOL/VOLUME`. */
export async function copyVolume(
  connection: ClusterConnection,
  source: string,
  target: string,
  flags: SizeFlags & TargetFlags & TransferFlags & { readonly destinationTarget?: string },
): Promise<void> {
  if (namesLink(source, target) && flags.size === false)
    throw new UsageError('--no-size is supported only within a cluster');
  if (namesLink(source, target)) return transferVolume(connection, 'Copy', [source, target], flags);
  if (flags.refresh === true) throw new UsageError('--refresh is supported only between clusters');
  await allOrNothing(connection, (own) => copyBeside(own, source, target, flags));
}

async function copyBeside(
  connection: ClusterConnection,
  source: string,
  target: string,
  flags: SizeFlags & TargetFlags & { readonly destinationTarget?: string },
): Promise<void> {
  const { fromPool, fromVolume, snapshot, pool, name } = parseWords(source, target);
  const volume = await getVolume(connection, fromPool, fromVolume, flags);
  const member = flags.destinationTarget ?? volume.status?.member;
  await requirePlace(connection, pool, member);
  const isPassing = snapshot.length === 0;
  const taken = await (isPassing
    ? takePassing(connection, volume, 'copy')
    : getSnapshot(connection, volume, snapshot.join('/')));
  const from = { kind: 'Snapshot', name: taken.metadata.name } as const;
  const { contentType } = volume.spec;
  const size = flags.size === false ? undefined : volume.spec.size;
  // It goes to its snapshot by itself, and a Restriction may forbid naming a member.
  const spec = { pool, member: flags.destinationTarget, from, contentType, size };
  const created = await makeVolume(connection, name, spec, member);
  await waitForVolume(connection, created);
  if (isPassing) await removeSnapshot(connection, taken);
  console.error(`Volume ${target} copied from ${source}`);
}

function parseWords(source: string, target: string) {
  const [fromPool = '', fromVolume = '', ...snapshot] = source.split('/');
  const [pool = '', name = '', ...more] = target.split('/');
  if (fromVolume === '' || name === '' || more.length > 0)
    throw new UsageError('write POOL/VOLUME or POOL/VOLUME/SNAPSHOT, and then POOL/VOLUME');

  return { fromPool, fromVolume, snapshot, pool, name };
}

/** It expires, in case this program does not live to delete it. */
function takePassing(
  connection: ClusterConnection,
  volume: StorageVolume,
  purpose: string,
): Promise<Snapshot> {
  requireMade(volume);
  const { name } = volume.metadata;
  const passing = nameVolumeSnapshot(name, `${purpose}-${randomBytes(3).toString('hex')}`);
  return takeSnapshotOf(connection, { of: { kind: 'StorageVolume', name }, name: passing, expiry: '1d' });
}
