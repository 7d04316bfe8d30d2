import { setTimeout as sleep } from 'node:timers/promises';

import { provideDatabaseImage } from '../../test/support/images/debian-image.ts';
import type { OldKind } from '../../test/support/old-hosts/old-programs.ts';
import { findLxdDaemon, startLxdDaemons } from '../systems/lxd-daemons.ts';
import { measureCost } from './measure-cost.ts';
import { record, recordCold, run } from './site.ts';
import { createDatabase, setLoad, withPause, type Client } from './workload.ts';

export async function measurePeer(kind: OldKind, size: number): Promise<void> {
  const title = { lxd: 'LXD', incus: 'Incus' }[kind];
  await using daemons = await startLxdDaemons(2, kind);
  const client: Client = (line, ...rest) => run(daemons.clientProgram, ...line.split(' '), ...rest);
  const hosts = await Promise.all(
    daemons.members.map(async (member) => ({ member, pid: (await findLxdDaemon(member)).pid })),
  );
  for (const { name } of daemons.members) await client(`storage create cow btrfs size=60GB --target ${name}`);
  await client('storage create cow btrfs');
  await client(`image import ${await provideDatabaseImage()} --alias postgres`);
  await client('launch postgres db --target n1 --storage cow');
  await createDatabase(client, 'db', size);
  await client('stop db');
  await recordCold(`db: first transfer, ${title}`, hosts, async () => {
    await client('move db --target n2');
    await run('sync');
  });
  await client('start db');
  await setLoad(client, 'db', true);
  await sleep(10_000);
  const move = async (): Promise<void> => {
    for (const line of ['stop db', 'move db --target n1', 'start db']) await client(line);
  };
  record(`db: move under load, ${title}`, await withPause(client, 'db', () => measureCost(hosts, move)));
}
