import { readFile } from 'node:fs/promises';
import { parseBytes } from '../../api/formats/quantity.ts';
import { withCluster } from '../shared/cluster-connection.ts';
import { maxTimeoutMs, type GlobalFlags } from '../program/flags.ts';
import { UsageError } from '../../base/usage-error.ts';
import type { HostRecord, HostProviderKind } from './host-record.ts';
import type { HostProvider } from './host-provider.ts';
import {
  findMaasKeyProblem,
  findMaasUrlProblem,
  readMaasServer,
  type MaasServer,
} from './maas/maas-server.ts';
import { createMaasHostProvider, type MaasOptions } from './maas/maas-source.ts';
import { createVmHostProvider } from './vm/machine-source.ts';
import { readHostVmSpec, type HostVmFlags } from './vm/read-host-vm-spec.ts';

/** The flags that identify a host source. */
export interface ProviderLocationFlags extends GlobalFlags {
  /** The kubeconfig of the cluster that runs the VMs. */
  readonly on?: string;
  readonly onContext?: string;
  readonly maasUrl?: string;
  readonly maasKeyFile?: string;
}

export interface HostProviderFlags extends ProviderLocationFlags, HostVmFlags {
  readonly from: HostProviderKind;
  readonly namespace?: string;
  readonly tag: readonly string[];
  readonly zone?: string;
  readonly pool?: string;
}

const onlyFor = {
  vm: [
    'on',
    'onContext',
    'namespace',
    'rootSize',
    'disks',
    'diskSize',
    'storage',
    'network',
    'profile',
    'target',
  ],
  maas: ['maasUrl', 'maasKeyFile', 'tag', 'zone', 'pool'],
} as const;

/** Runs with the source that the flags select for new hosts. */
export async function withHostProvider<T>(
  flags: HostProviderFlags,
  run: (source: HostProvider) => Promise<T>,
): Promise<T> {
  const foreign = onlyFor[flags.from === 'vm' ? 'maas' : 'vm'].find(
    (name) => String(flags[name] ?? '') !== '',
  );
  if (foreign !== undefined)
    throw new UsageError(
      `--${foreign.replace(/[A-Z]/g, '-$&').toLowerCase()} cannot be used with --from ${flags.from}`,
    );
  if (flags.from === 'maas')
    return run(await createMaasHostProvider(await findMaasServer(flags), readMaasOptions(flags)));
  return withCluster(
    { file: flags.on ?? flags.kubeconfig, context: flags.onContext },
    async (own) => {
      const connection = { ...own, namespace: flags.namespace ?? own.namespace };
      return run(await createVmHostProvider(connection, await readHostVmSpec(connection, flags)));
    },
    maxTimeoutMs,
  );
}

/** Runs with the source that an existing host came from. */
export async function withProviderOfHost<T>(
  host: HostRecord,
  flags: ProviderLocationFlags,
  run: (source: HostProvider) => Promise<T>,
): Promise<T> {
  const checked = (source: HostProvider): Promise<T> => {
    requireSameHostProvider(host, source);
    return run(source);
  };
  if (host.source === 'maas') return checked(await createMaasHostProvider(await findMaasServer(flags)));
  return withCluster(
    { file: flags.on ?? flags.kubeconfig, context: flags.onContext },
    async (own) =>
      checked(await createVmHostProvider({ ...own, namespace: host.namespace ?? own.namespace })),
    maxTimeoutMs,
  );
}

export function requireSameHostProvider(host: HostRecord, { where }: HostProvider): void {
  if (host.source === where.source && host.placeId === where.placeId) return;
  const way =
    host.source === 'vm' ? 'name that cluster with --on or --on-context' : 'name that server with --maas-url';
  throw new UsageError(
    `host ${host.name} is from ${host.source}, ${host.place}, and not from ${where.place}; ${way}`,
  );
}

/** Returns the MAAS server from the flags, or else the one stored in the cluster. */
export async function findMaasServer({
  kubeconfig,
  maasUrl,
  maasKeyFile,
}: ProviderLocationFlags): Promise<MaasServer> {
  if ((maasUrl === undefined) !== (maasKeyFile === undefined))
    throw new UsageError('--maas-url URL and --maas-key-file FILE must be used together');
  const server =
    maasUrl === undefined || maasKeyFile === undefined
      ? await withCluster(kubeconfig, ({ clusterApi, signal }) => readMaasServer(clusterApi, signal))
      : { url: maasUrl, key: await readKeyFile(maasKeyFile) };
  if (server === undefined)
    throw new UsageError('the cluster has no MAAS server: add one with "muster host connect-maas URL"');
  return checkMaasServer(server);
}

export function checkMaasServer(server: MaasServer): MaasServer {
  const problem = findMaasUrlProblem(server.url) ?? findMaasKeyProblem(server.key);
  if (problem !== undefined) throw new UsageError(problem);
  return server;
}

async function readKeyFile(file: string): Promise<string> {
  try {
    return (await readFile(file, 'utf8')).trim();
  } catch {
    // The message omits the file's name, because the user may have passed the key itself by mistake.
    throw new UsageError('cannot read the file that --maas-key-file names');
  }
}

function readMaasOptions({ tag, zone, pool, cpus, memory, image }: HostProviderFlags): MaasOptions {
  const mem = memory === undefined ? undefined : Math.ceil(parseBytes(memory) / 1024 ** 2);
  const given = Object.entries({ zone, pool, cpu_count: cpus, mem }).flatMap(([name, value]) =>
    value === undefined ? [] : [[name, String(value)] as const],
  );
  return { constraints: [...tag.map((one) => ['tags', one] as const), ...given], series: image };
}
