import { formatTable } from '../../../base/format-table.ts';
import { checkDatabase } from '../../../consensus/recovery/check-database.ts';
import { readPeersFile } from '../../../consensus/membership/peers-file.ts';
import { readLogSummary } from '../../../consensus/recovery/read-log.ts';
import { requireConfig } from '../../../membership/files/config.ts';
import { describeDataDir } from '../../../membership/files/data-dir.ts';
import { OperatorError } from '../../../base/operator-error.ts';
import type { StatusFlags } from '../status.ts';

/** Lists the database members from this member's own copy, so it needs neither the daemon nor other members. */
export async function listDatabase({ dataDir: directory, output }: StatusFlags): Promise<void> {
  const dataDir = describeDataDir(directory);
  const config = await requireConfig(dataDir);
  const peers = await readPeersFile(dataDir.peers);
  const check = await checkDatabase(dataDir.database);
  if (check.kind === 'damaged') throw new OperatorError(`the database is damaged: ${check.problem}`);
  const log =
    check.kind === 'empty'
      ? { configuration: [], lastTerm: 0, lastIndex: 0 }
      : await readLogSummary(dataDir.database);
  const nodes = log.configuration.map(({ id, role }) => {
    const peer = peers.find((one) => one.id === id);
    return { id, name: peer?.name ?? '', address: peer?.address ?? '', role };
  });
  if (output === 'json') {
    const { lastTerm, lastIndex } = log;
    const listing = { member: config.name, epoch: config.epoch ?? 1, lastTerm, lastIndex, nodes };
    process.stdout.write(`${JSON.stringify(listing, undefined, 2)}\n`);
    return;
  }
  if (nodes.length === 0) {
    const others = peers.map(({ name, address }) => `${name} (${address})`).join(', ');
    process.stdout.write(`${config.name} is a spare: it has no copy of the database. Members: ${others}\n`);
    return;
  }
  const rows = nodes.map(({ name, address, role, id }) => [name, address, role, id]);
  process.stdout.write(`${formatTable(['NAME', 'ADDRESS', 'ROLE', 'ID'], rows, 2)}\n`);
  process.stdout.write(`last entry of ${config.name}: term ${log.lastTerm}, index ${log.lastIndex}\n`);
}
