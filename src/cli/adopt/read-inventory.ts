import type {
  LxdObjectBase,
  LxdAcl,
  LxdImage,
  LxdInstance,
  LxdNetwork,
  LxdPool,
  LxdProfile,
  LxdVolume,
  PerMember,
} from '../../lxd/lxd-objects.ts';
import { proxyKeys, translateProxyKeys, type ProxyChange } from '../../lxd/proxy-keys.ts';
import { UsageError } from '../../base/usage-error.ts';
import { LxdError, type LxdApi } from './lxd-api.ts';

export interface SourceServer {
  /** The source server's product name: `lxd` or `incus`. */
  readonly product: string;
  /** The same on all members of the source cluster, and stable across certificate renewals. */
  readonly id: string;
  /** The member that responded. */
  readonly name: string;
  readonly pid: number;
  readonly isClustered: boolean;
}

export interface SourceProject extends LxdObjectBase {
  readonly instances: readonly LxdInstance[];
  /** The profiles that the project's instances use, including those of the default project. */
  readonly profiles: readonly LxdProfile[];
  readonly volumes: readonly (LxdVolume & { readonly pool: string })[];
  readonly networks: readonly LxdNetwork[];
  readonly acls: readonly LxdAcl[];
  readonly images: readonly LxdImage[];
}

export interface Inventory {
  readonly server: SourceServer;
  readonly pools: readonly LxdPool[];
  readonly groups: readonly (LxdObjectBase & { readonly members?: readonly string[] | null })[];
  readonly projects: readonly SourceProject[];
  /** The source's proxy settings. Absent if the source has none that can be translated. */
  readonly proxy?: ProxyChange | undefined;
  /** The other objects, by kind and name. */
  readonly others: readonly string[];
}

interface ServerAnswer {
  readonly auth?: string;
  readonly config?: Readonly<Record<string, unknown>> | null;
  readonly environment?: {
    readonly server: string;
    readonly server_name: string;
    readonly server_pid: number;
    readonly server_clustered: boolean;
    readonly certificate_fingerprint: string;
    readonly muster_version?: string;
  };
}

export const defaultProject = 'default';
/** The config key of the source's default project in which the first `muster adopt take` stores the source's ID. */
export const idKey = 'user.muster.id';

/** Reads the source without changing it. Offline members are skipped. */
export async function readInventory(api: LxdApi, signal: AbortSignal): Promise<Inventory> {
  const { auth, config, environment } = await api.get<ServerAnswer>('', signal);
  if (auth !== 'trusted' || environment === undefined)
    throw new UsageError('it does not trust the certificate; run "lxc config trust add FILE" on its host');
  if (environment.muster_version !== undefined)
    throw new UsageError('the source is Muster itself; unset LXD_DIR and INCUS_DIR, or pass --from');
  const { server: product, server_name: name, server_pid: pid, server_clustered: isClustered } = environment;
  const home = await api.get<LxdObjectBase>(`/projects/${defaultProject}`, signal);
  const id = home.config?.[idKey] ?? environment.certificate_fingerprint.slice(0, 12);
  const server = { product, name, pid, isClustered, id };
  const reader = await createReader(api, server, signal);
  const pools = await reader.withMembers(await reader.list<LxdPool>('/storage-pools'), '/storage-pools');
  const projects = [];
  for (const project of await reader.list<LxdObjectBase>('/projects'))
    projects.push(await readProject(reader, project, pools));
  const proxy = readProxy(config ?? {});
  const settings = Object.keys(config ?? {}).filter(
    (key) => !key.endsWith('.https_address') && (proxy === undefined || !proxyKeys.has(key)),
  );
  return {
    server,
    pools,
    projects,
    proxy,
    groups: isClustered ? await reader.list('/cluster/groups') : [],
    others: [
      ...settings.map((key) => `server setting ${key}`),
      ...(await readOthers(reader, projects, pools)),
    ],
  };
}

function readProxy(config: Readonly<Record<string, unknown>>): ProxyChange | undefined {
  try {
    return translateProxyKeys(new Map(Object.entries(config).map(([key, value]) => [key, String(value)])));
  } catch (error) {
    // Ignore proxy settings that cannot be translated. The plan then lists their keys as not adopted.
    if (error instanceof UsageError) return undefined;
    throw error;
  }
}

type Reader = Awaited<ReturnType<typeof createReader>>;

async function createReader(api: LxdApi, server: SourceServer, signal: AbortSignal) {
  const list = async <T>(path: string, project = defaultProject): Promise<readonly T[]> =>
    (await api.get<T[] | null>(`${path}?recursion=1&project=${encodeURIComponent(project)}`, signal)) ?? [];
  const members = server.isClustered
    ? await list<{ server_name: string; status: string }>('/cluster/members')
    : [];
  const reachable = members.filter(({ status }) => status !== 'Offline').map((member) => member.server_name);
  return {
    list,
    /** For collections that some releases or drivers lack: returns an empty list on an error from the server. */
    listIfServed: <T>(path: string, project?: string): Promise<readonly T[]> =>
      list<T>(path, project).catch((error: unknown) => {
        if (error instanceof LxdError) return [];
        throw error;
      }),
    async withMembers<T extends PerMember>(objects: readonly T[], path: string): Promise<readonly T[]> {
      const read = async ({ name, config }: T) => {
        if (!server.isClustered) return [[server.name, config ?? {}] as const];
        const at = (member: string) =>
          `${path}/${encodeURIComponent(name)}?target=${encodeURIComponent(member)}`;
        return Promise.all(
          reachable.map(
            async (member) => [member, (await api.get<T>(at(member), signal)).config ?? {}] as const,
          ),
        );
      };
      return Promise.all(
        objects.map(async (one) => ({ ...one, memberConfigs: Object.fromEntries(await read(one)) })),
      );
    },
  };
}

async function readProject(
  reader: Reader,
  project: LxdObjectBase,
  pools: readonly LxdPool[],
): Promise<SourceProject> {
  const { name, config } = project;
  // Skip a project that lacks the feature, because LXD would list the default project's objects for it.
  const listOwn = async <T>(feature: string, path: string): Promise<readonly T[]> =>
    name === defaultProject || config?.[`features.${feature}`] === 'true' ? reader.list<T>(path, name) : [];
  const volumes = await Promise.all(
    pools.map(async ({ name: pool }) =>
      (await listOwn<LxdVolume>('storage.volumes', `/storage-pools/${encodeURIComponent(pool)}/volumes`))
        .filter((volume) => volume.type === 'custom' && !volume.name.includes('/'))
        .map((volume) => ({ ...volume, pool })),
    ),
  );
  const networks = (await listOwn<LxdNetwork>('networks', '/networks')).filter(
    ({ managed }) => managed === true,
  );
  return {
    ...project,
    instances: await reader.list('/instances', name),
    profiles: await reader.list('/profiles', name),
    volumes: volumes.flat(),
    networks:
      name === defaultProject
        ? await reader.withMembers(networks, '/networks')
        : networks.map((network) => ({ ...network, memberConfigs: {} })),
    acls: await listOwn('networks', '/network-acls'),
    images: await listOwn('images', '/images'),
  };
}

async function readOthers(
  reader: Reader,
  projects: readonly SourceProject[],
  pools: readonly LxdPool[],
): Promise<readonly string[]> {
  const places = [
    { what: 'trusted client', path: '/certificates', project: defaultProject },
    ...projects.flatMap(({ name: project, networks }) => [
      { what: 'network zone', path: '/network-zones', project },
      ...pools.map(({ name }) => ({
        what: `bucket in ${name}`,
        path: `/storage-pools/${encodeURIComponent(name)}/buckets`,
        project,
      })),
      ...networks.flatMap(({ name }) =>
        ['forward', 'load-balancer', 'peer'].map((what) => ({
          what: `${what} of network ${name}`,
          project,
          path: `/networks/${encodeURIComponent(name)}/${what}s`,
        })),
      ),
    ]),
  ];
  const found = new Set<string>();
  for (const { what, path, project } of places) {
    for (const one of await reader.listIfServed<Record<string, string | undefined>>(path, project))
      if (one['type'] !== 'server') found.add(`${what}: ${one['listen_address'] ?? one['name'] ?? ''}`);
  }
  return [...found];
}
