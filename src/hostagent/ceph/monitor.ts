import { mkdir, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { CephClusterStatusMonitor } from '../../api/generated/ceph-cluster.ts';
import { isAccessible } from '../../base/is-accessible.ts';
import { replaceFile } from '../../base/replace-file.ts';
import { runCephCommand, pathInCephDirectory, runOfflineCephTool, type CephTools } from './ceph-tools.ts';
import type { Daemon } from './daemons.ts';
import { formatMonitorAddress } from '../storage/ceph/format-config.ts';

export interface MonitorBootstrap {
  readonly fsid: string;
  /** False once any monitor has responded. This monitor then joins the others or waits for them. */
  readonly isFirst: boolean;
}

const rights = {
  mgr: ['mon', 'allow profile mgr', 'osd', 'allow *', 'mds', 'allow *'],
  mds: ['mon', 'allow profile mds', 'mgr', 'allow profile mds', 'osd', 'allow *', 'mds', 'allow *'],
};

// A stub for bcrypt. With Debian 13's bcrypt, no manager module loads, and without the autoscaler each pool
// stays at one placement group. Only Ceph's dashboard, which Muster does not run, hashes passwords.
const withoutBcrypt =
  '# Written by Muster: the real one cannot be loaded by more than one module of the manager.\n';

export function describeMonitor(
  tools: CephTools,
  seat: CephClusterStatusMonitor,
  founding: MonitorBootstrap,
  signal: AbortSignal,
): Daemon {
  const data = pathInCephDirectory(tools, 'mon', seat.name);
  const prepare = async (): Promise<void> => {
    if (!(await isAccessible(data))) await makeStore(tools, seat, founding, signal);
  };
  // A monitor that is not in the monitor map yet needs an explicit listen address.
  return {
    kind: 'mon',
    id: seat.name,
    data,
    args: ['--public-addrv', formatMonitorAddress(seat.address)],
    prepare,
  };
}

/** Describes a manager or a metadata server. The only local state of either is its key. */
export function describeMgrOrMds(
  tools: CephTools,
  kind: keyof typeof rights,
  id: string,
  signal: AbortSignal,
): Daemon {
  const data = pathInCephDirectory(tools, kind, id);
  const prepare = async (): Promise<void> => {
    const keyring = join(data, 'keyring');
    if (await isAccessible(keyring)) return;
    await mkdir(data, { recursive: true });
    if (kind === 'mgr') await replaceFile(join(data, 'bcrypt.py'), withoutBcrypt);
    const entry = await runCephCommand(
      tools,
      ['auth', 'get-or-create', `${kind}.${id}`, ...rights[kind]],
      signal,
    );
    await replaceFile(keyring, entry);
  };
  return { kind, id, data, environment: [`PYTHONPATH=${data}`], prepare };
}

/** Builds the monitor's store under a temporary name, and renames it when it is complete. */
async function makeStore(
  tools: CephTools,
  { name, address }: CephClusterStatusMonitor,
  { fsid, isFirst }: MonitorBootstrap,
  signal: AbortSignal,
): Promise<void> {
  const draft = pathInCephDirectory(tools, 'mon.new');
  const map = pathInCephDirectory(tools, 'monmap');
  await Promise.all([draft, map].map((path) => rm(path, { recursive: true, force: true })));
  const own = ['--addv', name, formatMonitorAddress(address)];
  if (isFirst)
    await tools.commands.run(
      { program: 'monmaptool', args: ['--create', '--fsid', fsid, ...own, map] },
      signal,
    );
  else await runCephCommand(tools, ['mon', 'getmap', '--out-file', map], signal);
  const given = ['--monmap', map, '--keyring', pathInCephDirectory(tools, 'mon.keyring')];
  await runOfflineCephTool(
    tools,
    'ceph-mon',
    ['--mkfs', '--id', name, '--mon-data', draft, ...given],
    signal,
  );
  await mkdir(pathInCephDirectory(tools, 'mon'), { recursive: true });
  await rename(draft, pathInCephDirectory(tools, 'mon', name));
}
