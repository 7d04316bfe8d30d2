import { readFile } from 'node:fs/promises';
import { parseBytes } from '../../api/formats/quantity.ts';
import { withCluster } from '../shared/cluster-connection.ts';
import { longestMs, type GlobalFlags } from '../program/flags.ts';
import { UsageError } from '../../base/usage-error.ts';
import type { HostRecord, SourceKind } from './host-record.ts';
import type { HostSource } from './host-source.ts';
import {
  findMaasKeyProblem,
  findMaasUrlProblem,
  readMaasServer,
  type MaasServer,
} from './maas/maas-server.ts';
import { openMaasSource, type MaasOptions } from './maas/maas-source.ts';
import { openMachineSource } from './vm/machine-source.ts';
import { readMachineShape, type MachineFlags } from './vm/read-machine-shape.ts';

/** The flags that identify a host source. */
export interface PlaceFlags extends GlobalFlags {
  /** The kubeconfig of the cluster that runs the VMs. */
  readonly on?: string;
  readonly onContext?: string;
  readonly maasUrl?: string;
  readonly maasKeyFile?: string;
}

export interface SourceFlags extends PlaceFlags, MachineFlags {
  readonly from: SourceKind;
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
export async function withSource<T>(flags: SourceFlags, run: (source: HostSource) => Promise<T>): Promise<T> {
  const foreign = onlyFor[flags.from === 'vm' ? 'maas' : 'vm'].find(
    (name) => String(flags[name] ?? '') !== '',
  );
  if (foreign !== undefined)
    throw new UsageError(
      `--${foreign.replace(/[A-Z]/g, '-$&').toLowerCase()} cannot be used with --from ${flags.from}`,
    );
  if (flags.from === 'maas')
    return run(await openMaasSource(await findMaasServer(flags), readMaasOptions(flags)));
  return withCluster(
    { file: flags.on ?? flags.kubeconfig, context: flags.onContext },
    async (own) => {
      const connection = { ...own, namespace: flags.namespace ?? own.namespace };
      return run(await openMachineSource(connection, await readMachineShape(connection, flags)));
    },
    longestMs,
  );
}

/** Runs with the source that an existing host came from. */
export async function withSourceOf<T>(
  host: HostRecord,
  flags: PlaceFlags,
  run: (source: HostSource) => Promise<T>,
): Promise<T> {
  const checked = (source: HostSource): Promise<T> => {
    requireSamePlace(host, source);
    return run(source);
  };
  if (host.source === 'maas') return checked(await openMaasSource(await findMaasServer(flags)));
  return withCluster(
    { file: flags.on ?? flags.kubeconfig, context: flags.onContext },
    async (own) => checked(await openMachineSource({ ...own, namespace: host.namespace ?? own.namespace })),
    longestMs,
  );
}

export function requireSamePlace(host: HostRecord, { where }: HostSource): void {
  if (host.source === where.source && host.placeId === where.placeId) return;
  const way =
    host.source === 'vm' ? 'name that cluster with --on or --on-context' : 'name that server with --maas-url';
  throw new UsageError(
    `host ${host.name} is from ${host.source}, ${host.place}, and not from ${where.place}; ${way}`,
  );
}

/** Returns the MAAS server from the flags, or else the one stored in the cluster. */
export async function findMaasServer({ kubeconfig, maasUrl, maasKeyFile }: PlaceFlags): Promise<MaasServer> {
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

function readMaasOptions({ tag, zone, pool, cpus, memory, image }: SourceFlags): MaasOptions {
  const mem = memory === undefined ? undefined : Math.ceil(parseBytes(memory) / 1024 ** 2);
  const given = Object.entries({ zone, pool, cpu_count: cpus, mem }).flatMap(([name, value]) =>
    value === undefined ? [] : [[name, String(value)] as const],
  );
  return { constraints: [...tag.map((one) => ['tags', one] as const), ...given], series: image };
}
