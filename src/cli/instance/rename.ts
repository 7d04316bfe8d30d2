import { findRenameLoss } from '../../api/instance/build-renamed-instance.ts';
import { parseSnapshotArgument } from '../../api/storage/snapshot-names.ts';
import { UsageError } from '../../base/usage-error.ts';
import type { WaitFlags } from '../program/flags.ts';
import type { ClusterConnection } from '../shared/cluster-connection.ts';
import { followOperation, startOperation } from '../shared/run-operation.ts';
import { findNameReferences } from './shared/find-name-references.ts';
import { getInstance } from './shared/instance-access.ts';

export async function renameInstance(
  connection: ClusterConnection,
  from: string,
  name: string,
  flags: WaitFlags,
): Promise<void> {
  if (parseSnapshotArgument(from) !== undefined) throw new UsageError('a snapshot cannot be renamed');
  const former = await getInstance(connection, from);
  const loss = findRenameLoss(former);
  if (loss !== undefined) throw new UsageError(loss);
  const references = await findNameReferences(connection, from, name);
  // A script that does not wait here watches the new instance, and learns of a problem from its conditions.
  const to = flags.wait === false ? { name, keep: true } : { name };
  const operation = await startOperation(connection, former, { action: 'Rename', to });
  for (const line of references) console.error(line);
  await followOperation(connection, operation, flags);
  if (flags.wait !== false) console.error(`Instance ${from} renamed to ${name}`);
}
