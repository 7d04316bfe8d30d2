import { ovnDatabases } from '../../api/network/ovn.ts';
import { describeError } from '../../base/describe-error.ts';
import {
  rowKeyExternalId,
  planTransaction,
  type ExistingManagedRow,
} from '../../reconcilers/ovn/plan-transaction.ts';
import { tables, type Row } from '../../reconcilers/ovn/rows.ts';
import { TransactionError, type OvsdbConnection } from './ovsdb-connection.ts';

const { schema } = ovnDatabases.northbound;
const clusterMark = 'muster-cluster';
const ownerMark = 'muster-owner';

/**
 * Brings the rows with this cluster's mark to the desired state, with one transaction for each owner that has changed.
 * Returns the error of each owner whose transaction failed. Rows without the mark are never read.
 */
export async function writeRows(
  connection: OvsdbConnection,
  clusterId: string,
  wanted: ReadonlyMap<string, readonly Row[]>,
): Promise<ReadonlyMap<string, string>> {
  // Stealing the lock blocks the writes of any client that read earlier, such as a deposed leader.
  const lock = `muster_${clusterId.replaceAll(/\W/g, '_')}`;
  await connection.call('steal', [lock]);
  const found = await readRows(connection, clusterId);
  const failures = new Map<string, string>();
  for (const owner of new Set([...wanted.keys(), ...found.keys()])) {
    const marks = { [clusterMark]: clusterId, [ownerMark]: owner };
    const operations = planTransaction(wanted.get(owner) ?? [], found.get(owner) ?? [], marks);
    if (operations.length === 0) continue;
    await connection.transact(schema, [{ op: 'assert', lock }, ...operations]).catch((error: unknown) => {
      if (!(error instanceof TransactionError)) throw error;
      failures.set(owner, describeError(error));
    });
  }
  return failures;
}

async function readRows(
  connection: OvsdbConnection,
  clusterId: string,
): Promise<ReadonlyMap<string, readonly ExistingManagedRow[]>> {
  const where = [['external_ids', 'includes', ['map', [[clusterMark, clusterId]]]]];
  const results = await connection.transact(
    schema,
    tables.map((table) => ({ op: 'select', table, where })),
  );
  const rows = tables.flatMap((table, index) =>
    (results[index]?.rows ?? []).map((columns) => {
      const marks = new Map((columns['external_ids'] as ['map', [string, string][]])[1]); // a row with Muster's mark has a map here
      const [, uuid] = columns['_uuid'] as ['uuid', string]; // RFC 7047's format for a UUID
      return {
        table,
        uuid,
        columns,
        key: marks.get(rowKeyExternalId) ?? '',
        owner: marks.get(ownerMark) ?? '',
      };
    }),
  );
  return Map.groupBy(rows, ({ owner }) => owner);
}

/**
 * Removes the chassis of members that left without cleaning up. The others would keep tunnels to them, and their addresses
 * would stay taken.
 */
export async function removeStaleChassis(
  connection: OvsdbConnection,
  names: readonly string[],
): Promise<void> {
  const where = names.map((name) => ['name', '!=', name]);
  const operations = ['Chassis', 'Chassis_Private'].map((table) => ({ op: 'delete', table, where }));
  await connection.transact(ovnDatabases.southbound.schema, operations);
}
