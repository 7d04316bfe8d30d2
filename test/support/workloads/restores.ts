import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdir } from 'node:fs/promises';
import path from 'node:path';
import { isRestoreFinished } from '../../../src/api/cluster/backup.ts';
import { findCondition } from '../../../src/api/conditions.ts';
import type { BackupRestore, BackupRestoreSpec } from '../../../src/api/generated/backup-restore.ts';
import { backupRestores, backupSchedules, instances } from '../../../src/api/generated/resources.ts';
import { runMuster, tryMuster } from '../clients/run-muster.ts';
import type { TestCluster } from '../cluster.ts';
import { cases, describeTree } from '../contracts/whole-disk-contract.ts';
import { eventually } from '../eventually.ts';
import { buildInstance, waitUntilReady } from './instances.ts';
import { runInside } from './moves.ts';

const apiVersion = 'muster.dev/v1alpha1';

/** Before the suite, backs up the instance `web` on n2 with its volume `data`. Both have the files of the whole-disk contract. */
export function useBackedUpInstance(cluster: () => TestCluster) {
  const place = (): string => path.join(cluster().directory, 'backups');
  const muster = (words: string) => runMuster(cluster(), words.split(' '));
  const tryRestore = (flags: string) =>
    tryMuster(cluster(), ['backup', 'restore', place(), ...flags.split(' ')]);
  const restore = async (flags: string): Promise<string> => {
    const { code, stdout, stderr } = await tryRestore(flags);
    assert.equal(code, 0, stderr);
    return stderr + stdout;
  };
  const listNames = async (namespace = 'default'): Promise<string> =>
    (
      await cluster().kubectl([
        'get',
        'instances,storagevolumes,snapshots,images,operations',
        '-n',
        namespace,
        '-o',
        'name',
      ])
    )
      .replaceAll('.muster.dev', '')
      .trim()
      .replaceAll('\n', ' ');
  /** Runs the host's tools in the container's user namespace, on its root disk or its volume. */
  const runOnDisk = async (name: string, directory: string, script: string): Promise<string> => {
    const { spec, status: { pid = 0 } = {} } = await cluster().get(instances, name);
    const asRoot = spec.security?.privileged === true ? [] : ['-U', '-S0', '-G0'];
    const words = ['-t', `${pid}`, ...asRoot, 'sh', '-ec', script];
    return execFileSync('nsenter', words, {
      cwd: `/proc/${pid}/root${directory}`,
      encoding: 'utf8',
      stdio: 'pipe',
    });
  };
  const describeDisks = async (name: string) => ({
    root: await runOnDisk(name, '/contract', describeTree),
    volume: await runOnDisk(name, '/data', describeTree),
  });
  const held = { disks: { root: '', volume: '' }, uid: '', backup: '', count: 0 };

  async function request(spec: Omit<BackupRestoreSpec, 'backup'>): Promise<string> {
    const name = `request-${(held.count += 1)}`;
    await cluster().apply({
      apiVersion,
      kind: 'BackupRestore',
      metadata: { name },
      spec: { backup: held.backup, ...spec },
    });
    return name;
  }

  async function finish(name: string): Promise<string> {
    const { status }: BackupRestore = await eventually(`${name} has finished`, 120_000, async () => {
      const seen = await cluster().get(backupRestores, name);
      assert(isRestoreFinished(seen), JSON.stringify(seen.status));
      return seen;
    });
    const { reason = '', message = '' } = findCondition(status, 'Ready') ?? {};
    return `${reason}: ${message}`;
  }

  before(async () => {
    await muster('storage volume create local data');
    const devices = {
      data: { type: 'disk', disk: { path: '/data', pool: 'local', volume: 'data' } },
    } as const;
    const instance = buildInstance('web', { devices, description: 'the shop', placement: { member: 'n2' } });
    await cluster().apply({
      ...instance,
      metadata: { name: 'web', labels: { app: 'shop' }, annotations: { note: 'kept' } },
    });
    await waitUntilReady(cluster(), ['web']);
    await runInside(cluster(), 'web', 'mkdir /contract; echo shop >/etc/hostname');
    const script = cases
      .filter(({ shape }) => Object.keys(shape).length === 0)
      .map((one) => one.script)
      .join('\n');
    for (const directory of ['/contract', '/data']) await runOnDisk('web', directory, script);
    held.disks = await describeDisks('web');
    for (const line of ['user.binary=0x000aff', 'sparse is sparse', 'cap_net_raw'])
      assert(held.disks.root.includes(line), line);
    held.uid = (await cluster().get(instances, 'web')).metadata.uid ?? '';
    await mkdir(place());
    await muster(`backup create nightly ${place()} --member n1 --encryption none`);
    await muster('backup run nightly');
    held.backup = (await cluster().get(backupSchedules, 'nightly')).status?.lastRun?.id ?? '';
  });

  return { held, place, muster, restore, tryRestore, request, finish, listNames, runOnDisk, describeDisks };
}
