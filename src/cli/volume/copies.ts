import type { ClusterConnection } from '../shared/cluster-connection.ts';
import { getSnapshot } from '../instance/shared/snapshot-access.ts';
import type { SizeFlags } from '../program/flags.ts';
import { hasLinkPrefix, transferVolume, type TransferFlags } from '../instance/transfer.ts';
import { UsageError } from '../../base/usage-error.ts';
import {
  getVolume,
  buildUniquelyNamedVolume,
  requireVolumeDisk,
  requirePoolAndMember,
  type TargetFlags,
} from './volume-access.ts';
import { buildCopyTarget } from '../../operations/plan-copy.ts';
import { runOperation } from '../shared/run-operation.ts';

/** Copies a volume. The source is `POOL/VOLUME` or `POOL/VOLUME/SNAPSHOT`, and the target is `POOL/VOLUME`. */
export async function copyVolume(
  connection: ClusterConnection,
  source: string,
  target: string,
  flags: SizeFlags & TargetFlags & TransferFlags & { readonly destinationTarget?: string },
): Promise<void> {
  if (hasLinkPrefix(source, target) && flags.size === false)
    throw new UsageError('--no-size is supported only within a cluster');
  if (hasLinkPrefix(source, target)) return transferVolume(connection, 'Copy', [source, target], flags);
  if (flags.refresh === true) throw new UsageError('--refresh is supported only between clusters');
  await copyBeside(connection, source, target, flags);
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
  await requirePoolAndMember(connection, pool, member);
  if (snapshot.length === 0) requireVolumeDisk(volume);
  const taken = snapshot.length === 0 ? undefined : await getSnapshot(connection, volume, snapshot.join('/'));
  const { contentType } = volume.spec;
  const size = flags.size === false ? undefined : volume.spec.size;
  // Do not name a member by default: the copy is placed with its snapshot anyway, and a Restriction may forbid naming one.
  const copy = await buildUniquelyNamedVolume(
    connection,
    name,
    { pool, member: flags.destinationTarget, contentType, size },
    member,
  );
  const to = buildCopyTarget(volume, copy.metadata.name, copy.spec);
  await runOperation(connection, volume, { action: 'Copy', snapshot: taken?.metadata.name, to });
  console.error(`Volume ${target} copied from ${source}`);
}

function parseWords(source: string, target: string) {
  const [fromPool = '', fromVolume = '', ...snapshot] = source.split('/');
  const [pool = '', name = '', ...more] = target.split('/');
  if (fromVolume === '' || name === '' || more.length > 0)
    throw new UsageError('write POOL/VOLUME or POOL/VOLUME/SNAPSHOT, and then POOL/VOLUME');

  return { fromPool, fromVolume, snapshot, pool, name };
}
