import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { findFreePort } from '../../../scripts/lab/find-free-port.ts';
import { musterdProgram } from '../../../scripts/lab/musterd-program.ts';
import { findProcessesIn, sendSignal } from '../../../scripts/lab/processes.ts';
import { runCommand } from '../../../scripts/lab/run-command.ts';
import { describeNetwork, type LabMember } from '../../../scripts/lab/spec.ts';
import { claimDirectory } from '../claim-directory.ts';
import { useTestCluster, type TestCluster, type TestClusterOptions } from '../cluster.ts';
import { startGanesha, type TestNfsServer } from './ganesha.ts';

const leaseSeconds = 20;

export type NfsCluster = (() => TestCluster) & {
  readonly server: () => TestNfsServer & { readonly address: string; readonly port: number };
  /** Kills all processes on a member's network, so that none releases a lock, and drops its mounts of the export. */
  readonly cutPower: (member: LabMember) => Promise<void>;
};

/**
 * A test cluster with these NFS pools, on a Ganesha of its own. The client is `mount-helper.c`, so no kernel module is needed.
 * The members share a mount namespace in which that is `mount.nfs4`, so their mounts are visible only below `/proc/PID/root`.
 */
export function useNfsCluster(
  pools: readonly string[],
  { prepare, runtime, ...options }: TestClusterOptions,
  mountOptions: readonly string[] = [],
): NfsCluster {
  const stack = new AsyncDisposableStack();
  let client: NfsClient | undefined;
  let server: ReturnType<NfsCluster['server']> | undefined;
  const open = () => client ?? assert.fail('the NFS client is not installed');
  before(async () => {
    client = await installNfsClient(stack, options.name);
  });
  const cluster = useTestCluster({
    ...options,
    runtime: (member) => ({
      ...(runtime?.(member) ?? { program: musterdProgram() }),
      launcher: open().launcher,
    }),
    async prepare(started) {
      server = await addNfsPools(stack, started, open(), pools, mountOptions);
      await prepare?.(started);
      if (pools.length > 0)
        await started.kubectl(['wait', '--for=condition=Ready', 'pool', ...pools, '--timeout=55s']);
    },
  });
  after(() => stack.disposeAsync());
  return Object.assign(cluster, {
    server: () => server ?? assert.fail('the NFS server has not started'),
    async cutPower({ dataDirectory, namespace }: LabMember) {
      const all = await findProcessesIn(namespace);
      for (const signal of ['SIGSTOP', 'SIGKILL'] as const)
        for (const one of all) await sendSignal(one, signal);
      const script =
        'grep -o " $0/pools/[^/]*/export " /proc/mounts | xargs -r umount --lazy --no-canonicalize';
      const [program = '', ...args] = open().launcher;
      await runCommand(program, [...args, 'sh', '-c', script, dataDirectory]);
    },
  });
}

/** Starts a Ganesha, which ends with the stack. */
export async function addNfsPools(
  stack: AsyncDisposableStack,
  cluster: TestCluster,
  { directory }: NfsClient,
  pools: readonly string[],
  mountOptions: readonly string[] = [],
): Promise<ReturnType<NfsCluster['server']>> {
  const address = `${describeNetwork(cluster.lab.spec)}.1`;
  const port = await findFreePort();
  const ganesha = await startGanesha({ directory: directory, address, port, leaseSeconds });
  const server = stack.adopt({ ...ganesha, address, port }, (one) => one.stop());
  const spec = {
    driver: 'nfs',
    nfs: { server: address, path: '/export', mountOptions: [`port=${port}`, ...mountOptions] },
  };
  for (const name of pools)
    await cluster.apply({
      apiVersion: 'muster.dev/v1alpha1',
      kind: 'StoragePool',
      metadata: { name },
      spec,
    });
  return server;
}

interface NfsClient {
  /** A temporary directory, which has space for the server too. */
  readonly directory: string;
  /** Enters a mount namespace in which the helper comes first in the PATH of musterd's commands, and gives each member its own host name. */
  readonly launcher: readonly string[];
}

export async function installNfsClient(stack: AsyncDisposableStack, name: string): Promise<NfsClient> {
  const { directory } = stack.adopt(await claimDirectory(`${name}-nfs`), (claim) => claim.release());
  const programs = join(directory, 'sbin');
  await rm(directory, { recursive: true, force: true });
  stack.defer(() => rm(directory, { recursive: true, force: true }));
  await compileNfsClient(programs);
  // It ends with its standard input, and so with this process.
  const script = 'mount --bind "$0" /usr/local/sbin && echo && exec cat';
  const holder = spawn('unshare', ['--mount', '--propagation=slave', 'sh', '-c', script, programs], {
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  stack.defer(() => void holder.stdin.end());
  await once(holder.stdout, 'data');
  const rename = 'hostname "host-$(stat -Lc %i /proc/self/ns/net)" && exec "$@"';
  const named = ['unshare', '--uts', 'sh', '-c', rename, 'rename'];
  return { directory, launcher: ['nsenter', `--mount=/proc/${holder.pid}/ns/mnt`, '--', ...named] };
}

/** Writes the program `mount.nfs4` into the directory. */
export async function compileNfsClient(directory: string): Promise<void> {
  await mkdir(directory, { recursive: true });
  const source = join(import.meta.dirname, 'mount-helper.c');
  const output = ['-o', join(directory, 'mount.nfs4')];
  await runCommand('cc', ['-O2', '-Wall', ...output, source, '-lfuse3', '-lpthread']);
}
