import { randomBytes } from 'node:crypto';
import { imageType, wantsRunning } from '../../api/defaults.ts';
import { expandInstance } from '../../api/instance/expand-instance.ts';
import type { Instance, InstanceDevice } from '../../api/generated/instance.ts';
import {
  clusterGroups,
  images,
  instances,
  members,
  networks,
  profiles,
  storagePools,
  storageVolumes,
} from '../../api/generated/resources.ts';
import { parseRemoteImageRef } from '../../api/image/remote-image-ref.ts';
import type { ClusterConnection } from '../shared/cluster-connection.ts';
import { createObject } from '../shared/create-object.ts';
import { readMount } from './shared/docker-flags.ts';
import {
  buildLaunchSpec,
  namedProfiles,
  withStdinOptions,
  type LaunchOptions,
} from './shared/launch-spec.ts';
import {
  listIfAllowed,
  requireExisting,
  requireNamespace,
  type NamesOfKind,
} from './shared/require-existing.ts';
import { requireRootPool } from './shared/require-root-pool.ts';
import { requireRemoteImage } from '../image/fetch-image.ts';
import { classifyProgress } from '../../api/instance/instance-progress.ts';
import { waitForInstance } from './shared/wait-for-instance.ts';
import type { WaitFlags } from '../program/flags.ts';
import { UsageError } from '../../base/usage-error.ts';
import { readInputDocument, type InputFlags } from '../shared/forms/read-input.ts';
import { launchForm } from '../../lxd/forms/instance-forms.ts';
import { hasEphemeralInstanceEnded, hasExited } from '../../api/instance/should-run.ts';

/** Launches with positional arguments. If no instance name was given, `first` is the first word of the container's command. */
export async function launchFromArguments(
  connection: ClusterConnection,
  image: string,
  first: string | undefined,
  rest: readonly string[],
  requests: InputFlags & LaunchOptions & WaitFlags,
): Promise<void> {
  const words = first === undefined ? [] : [first, ...rest];
  const [name, more] = words.slice(0, words.length - (requests.args?.length ?? 0));
  if (more !== undefined) throw new UsageError(`unexpected argument "${more}"; a command must follow --`);
  // -p means a profile in lxc and a port in Docker. No value is valid as both.
  const { port = [], profile = [] } = Object.groupBy(requests.profile, (word) =>
    word.includes(':') ? 'port' : 'profile',
  );
  await launchInstance(connection, image, name, {
    ...requests,
    profile,
    publish: [...(requests.publish ?? []), ...port],
  });
}

/** Creates an instance, and waits until it runs. */
async function launchInstance(
  connection: ClusterConnection,
  word: string,
  given: string | undefined,
  flags: InputFlags & LaunchOptions & WaitFlags,
): Promise<void> {
  const { namespace } = connection;
  await requireNamespace(connection, namespace);
  const input = await readInputDocument(connection, instances, {
    input: flags.input,
    form: launchForm,
    stored: {},
    site: { isInUse: true },
  });
  const requests = withStdinOptions(flags, input.spec);
  const image = await findImage(connection, word, given, requests);
  await requireExisting(connection, namespace, namedIn(image, requests));
  const devices = await readProfileDevices(connection, image, requests);
  const vm = await isMachine(connection, image, requests);
  const spec = buildLaunchSpec(image, { ...requests, vm }, (device) => devices.get(device), input.spec);
  const all = new Map([...devices, ...Object.entries(spec.devices ?? {})]);
  await requireExisting(connection, namespace, namedByDevices([...all.values()]));
  const pool = all.values().find(({ disk }) => disk?.path === '/')?.disk?.pool;
  await requireRootPool(connection, pool);
  const name = image === undefined ? word : (given ?? makeName(image));
  const { apiVersion, kind } = instances;
  const wanted = { apiVersion, kind, metadata: { ...input.metadata, namespace, name }, spec };
  const created = await input.write(() => createWithVolumes(connection, wanted, pool, requests.volume ?? []));
  console.error(`${requests.start === false ? 'Creating' : 'Launching'} ${name}`);
  if (flags.wait !== false) await awaitLaunch(connection, created);
}

async function awaitLaunch(connection: ClusterConnection, created: Instance): Promise<void> {
  const { name } = created.metadata;
  const done = wantsRunning(created.spec) ? 'runs' : 'is created';
  const launched = await waitForInstance(connection, created, { evaluate: classifyProgress, done });
  if (created.spec.ephemeral === true && (launched === undefined || hasEphemeralInstanceEnded(launched))) {
    console.error(`${name} has already stopped, and is deleted because it is ephemeral`);
    return;
  }
  if (launched === undefined) throw new Error(`${name} was deleted while this command waited for it`);
  const { status } = launched;
  const address = status?.addresses?.[0]?.address;
  console.error(
    `${name} ${hasExited(launched) ? 'has run and exited' : done} on ${status?.member ?? ''}${address === undefined ? '' : ` at ${address}`}`,
  );
}

async function findImage(
  connection: ClusterConnection,
  word: string,
  given: string | undefined,
  { empty, vm }: LaunchOptions,
): Promise<string | undefined> {
  if (empty === true && (vm !== true || given !== undefined))
    throw new UsageError('--empty needs --vm, and a name without an image');
  if (empty === true) return undefined;
  const remote = parseRemoteImageRef(word);
  return remote === undefined ? word : requireRemoteImage(connection, { ...remote, vm });
}

/** The image determines the type, as in LXD. A wrong type could not be corrected later. */
async function isMachine(
  connection: ClusterConnection,
  name: string | undefined,
  { vm = false }: LaunchOptions,
): Promise<boolean> {
  const known = await listIfAllowed(connection, images, connection.namespace);
  const image = known?.find(({ metadata }) => metadata.name === name);
  if (image === undefined) return vm;
  if (imageType(image) === 'virtual-machine') return true;
  if (!vm) return false;
  throw new UsageError(
    `image "${image.metadata.name}" is for containers; omit --vm, or choose another from "muster image list"`,
  );
}

function namedIn(image: string | undefined, { profile, target }: LaunchOptions): readonly NamesOfKind[] {
  const group = target?.startsWith('@') === true ? [target.slice(1)] : [];
  const member = target === undefined || group.length > 0 ? [] : [target];
  return [
    ['image', images, image === undefined ? [] : [image]],
    ['profile', profiles, profile],
    ['member', members, member],
    ['group', clusterGroups, group],
  ];
}

/** Returns the pools and networks that the devices refer to, whether they came from a flag or a profile. */
function namedByDevices(devices: readonly InstanceDevice[]): readonly NamesOfKind[] {
  return [
    ['storage pool', storagePools, devices.flatMap(({ disk }) => disk?.pool ?? [])],
    ['network', networks, devices.flatMap(({ nic }) => nic?.network ?? [])],
  ];
}

async function readProfileDevices(
  connection: ClusterConnection,
  image: string | undefined,
  requests: LaunchOptions,
): Promise<ReadonlyMap<string, InstanceDevice>> {
  const items = await listIfAllowed(connection, profiles, connection.namespace);
  const named = namedProfiles(requests);
  const { apiVersion, kind } = instances;
  const spec = { image, ...(named === undefined ? {} : { profiles: [...named] }) };
  const expansion = expandInstance({ apiVersion, kind, metadata: { name: '' }, spec }, (name) =>
    items?.find(({ metadata }) => metadata.name === name),
  );
  return expansion.kind === 'expanded' ? expansion.instance.devices : new Map();
}

/** Generates a name when none is given, as LXD does. */
function makeName(image: string): string {
  const stem = image
    .toLowerCase()
    .replaceAll(/[^a-z0-9]+/g, '-')
    .replace(/^[^a-z]+/, '')
    .slice(0, 40);
  return `${stem || 'instance'}-${randomBytes(3).toString('hex')}`;
}

/**
 * Like Docker, creates the missing volumes of `--volume` in `pool`, but not for an instance that would be rejected. They are
 * kept after a later failure, because a concurrent launch may be using them by then.
 */
export async function createWithVolumes(
  connection: ClusterConnection,
  instance: Instance,
  pool: string | undefined,
  mounts: readonly string[],
): Promise<Instance> {
  const { clusterApi, namespace, signal } = connection;
  const names = new Set(mounts.flatMap((text) => readMount(text)?.[1].disk?.volume ?? []));
  if (pool === undefined || names.size === 0) return clusterApi.create(instances, instance, signal);
  await clusterApi.create(instances, instance, signal, { isDryRun: true });
  for (const name of names) {
    const isThere = async () =>
      (await clusterApi.get(storageVolumes, { namespace, name }, signal)) !== undefined;
    if (await isThere()) continue;
    try {
      await createObject(connection, storageVolumes, name, { spec: { pool } });
      console.error(`Volume ${name} created in pool ${pool}`);
    } catch (error) {
      // A concurrent launch may have created it, and so used up a quota.
      if (!(await isThere())) throw error;
    }
  }
  return clusterApi.create(instances, instance, signal);
}
