import { namespaces } from '../../api/builtin.ts';
import {
  clusterGroups,
  images,
  instances,
  networkACLs,
  profiles,
  storagePools,
  storageVolumes,
} from '../../api/generated/resources.ts';
import { adoptionHold } from '../../api/instance/adoption.ts';
import { defaultClusterGroup } from '../../api/names.ts';
import type { LxdDevices, LxdInstance } from '../../lxd/lxd-objects.ts';
import { translateAcl } from '../../lxd/translate-acl.ts';
import { pickDescription } from '../../lxd/translate-config.ts';
import type { NameMapper } from '../../lxd/translate-devices.ts';
import { translateInstance, translateProfile, translateVolume } from '../../lxd/translate-instance.ts';
import { translatePool } from '../../lxd/translate-pool.ts';
import { configBeforeAdoption } from './kept-config.ts';
import { nameSourceVolume } from './names.ts';
import { findNetworkProject, planNetworks, type NetworkPlan } from './plan-networks.ts';
import {
  planObject,
  type Plan,
  type PlannedAdoptionObject,
  type PlannedInstance,
  type PlannedVolume,
  type PlanningContext,
} from './plan.ts';
import { idKey, type SourceProject } from './read-inventory.ts';

interface AdoptionInputs extends PlanningContext {
  readonly pools: ReadonlyMap<string, PlannedAdoptionObject>;
  readonly networks: NetworkPlan;
}

/** The objects of a project that instances and profiles refer to. */
interface Home extends AdoptionInputs {
  readonly project: SourceProject;
  readonly namespace: PlannedAdoptionObject;
  readonly volumes: readonly PlannedVolume[];
  readonly acls: ReadonlyMap<string, PlannedAdoptionObject>;
}

/** Plans the objects that the source would become. The plan does not depend on the cluster's contents. */
export function planAdoption(planning: PlanningContext): Plan {
  const { inventory, nameOf } = planning;
  const pools = new Map<string, PlannedAdoptionObject>();
  for (const pool of inventory.pools) {
    const old = { kind: 'pool', name: pool.name } as const;
    const translated = translatePool(pool, nameOf(old), (name) => nameOf({ kind: 'member', name }));
    if (translated !== undefined) pools.set(pool.name, planObject(planning, storagePools, old, translated));
  }
  const networks = planNetworks(planning);
  const projects = inventory.projects.map((project) =>
    planProject({ ...planning, pools, networks }, project),
  );
  const groups = inventory.groups
    .filter(({ name }) => name !== defaultClusterGroup)
    .map((group) =>
      planObject(
        planning,
        clusterGroups,
        { kind: 'group', name: group.name },
        { spec: pickDescription(group) },
      ),
    );
  return {
    shared: [
      ...withDependencies([
        ...groups,
        ...pools.values(),
        ...networks.list(),
        ...projects.flatMap(({ shared }) => shared),
      ]),
    ],
    proxy: inventory.proxy?.proxy,
    bridges: networks.bridges,
    images: projects.flatMap((one) => one.images),
    volumes: projects.flatMap((one) => one.volumes),
    instances: projects.flatMap((one) => one.instances),
    others: [
      ...inventory.pools
        .filter(({ name }) => !pools.has(name))
        .map(({ name, driver }) => `pool ${name} with the driver ${driver}`),
      ...networks.others,
      ...inventory.others,
    ],
  };
}

/** Returns the objects and their dependencies, each once and in dependency order. */
export function withDependencies(
  planned: readonly PlannedAdoptionObject[],
  seen = new Set<PlannedAdoptionObject>(),
): ReadonlySet<PlannedAdoptionObject> {
  for (const one of planned) {
    if (seen.has(one)) continue;
    withDependencies(one.needs, seen);
    seen.add(one);
  }
  return seen;
}

function planProject(ground: AdoptionInputs, project: SourceProject) {
  const left = Object.keys(project.config ?? {}).filter(
    (key) => !key.startsWith('features.') && key !== idKey,
  );
  const namespace = planObject(ground, namespaces, { kind: 'project', name: project.name }, { left });
  const within = { namespace: namespace.object.metadata.name, needs: [namespace] };
  const oldOf = (kind: 'acl' | 'image' | 'profile', name: string) => ({ kind, name, project: project.name });
  const acls = new Map(
    findNetworkProject(ground, project).acls.map((acl) => [
      acl.name,
      planObject(ground, networkACLs, oldOf('acl', acl.name), { ...translateAcl(acl), ...within }),
    ]),
  );
  const volumes = project.volumes.map((volume) => planVolume(ground, project, volume, namespace));
  const home = { ...ground, project, namespace, volumes, acls };
  const planned = new Map(
    project.profiles.map((profile) => {
      const { naming, needs } = refer(home);
      const translated = translateProfile(profile, naming);
      return [
        profile.name,
        planObject(ground, profiles, oldOf('profile', profile.name), { ...translated, ...within, needs }),
      ];
    }),
  );
  // Skip the images that a launch only cached and that have no alias. The next launch downloads them again.
  const kept = project.images.filter(({ cached, aliases }) => cached !== true || (aliases ?? []).length > 0);
  return {
    shared: [
      namespace,
      ...(findNetworkProject(ground, project) === project ? acls.values() : []),
      ...planned.values(),
    ],
    volumes,
    instances: project.instances.map((instance) => planInstance(home, instance, planned)),
    images: kept.flatMap((original) => {
      const { fingerprint, type, aliases, properties } = original;
      const spec = {
        ...pickDescription({ description: properties?.['description'] }),
        source: { file: fingerprint },
        digest: `sha256:${fingerprint}`,
        ...(type === 'virtual-machine' && { type }),
      };
      const names = (aliases ?? []).map(({ name }) => name);
      return (names.length > 0 ? names : [fingerprint.slice(0, 12)]).map((name) => ({
        ...planObject(ground, images, oldOf('image', name), { spec, ...within }),
        original,
      }));
    }),
  };
}

function planVolume(
  ground: AdoptionInputs,
  project: SourceProject,
  original: SourceProject['volumes'][number],
  namespace: PlannedAdoptionObject,
): PlannedVolume {
  const { pool } = original;
  const { spec, left } = translateVolume(original, ground.nameOf({ kind: 'pool', name: pool }));
  const planned = planObject(
    ground,
    storageVolumes,
    { kind: 'volume', name: nameSourceVolume(project, original), project: project.name },
    {
      spec: { ...spec, ...beginHeld(ground) },
      left,
      namespace: namespace.object.metadata.name,
      needs: [namespace, ...listPresent(ground.pools, [pool])],
    },
  );
  return { ...planned, original, pool, project: project.name };
}

function planInstance(
  home: Home,
  original: LxdInstance,
  allProfiles: ReadonlyMap<string, PlannedAdoptionObject>,
): PlannedInstance {
  const { project, namespace } = home;
  const { naming, needs, volumes } = refer(home, original.location);
  const { spec, left } = translateInstance({ ...original, config: configBeforeAdoption(original) }, naming);
  const planned = planObject(
    home,
    instances,
    { kind: 'instance', name: original.name, project: project.name },
    {
      spec: { ...spec, ...beginHeld(home) },
      left,
      namespace: namespace.object.metadata.name,
      needs: [...needs, ...listPresent(allProfiles, original.profiles ?? [])],
    },
  );
  return {
    ...planned,
    original,
    project: project.name,
    pool: findRootPool(original.expanded_devices ?? {}),
    volumes: [...volumes],
    allowedPaths: project.config?.['restricted.devices.disk.paths']?.match(/[^\s,]+/g) ?? [],
  };
}

/** Returns a `NameMapper` that records the objects that are looked up through it. */
function refer(home: Home, location?: string) {
  const { project, nameOf, networks } = home;
  const needs = [home.namespace];
  const volumes = new Set<PlannedVolume>();
  const naming: NameMapper = {
    nameOf(kind, name) {
      if (kind !== 'profile') needs.push(...listPresent(kind === 'pool' ? home.pools : home.acls, [name]));
      return nameOf({ kind, name, project: kind === 'pool' ? undefined : project.name });
    },
    volumeOf(pool, name) {
      const namesakes = home.volumes.filter((one) => one.pool === pool && one.original.name === name);
      const volume = namesakes.find(({ original }) => original.location === location) ?? namesakes[0];
      if (volume !== undefined) volumes.add(volume);
      return volume?.object.metadata.name;
    },
    networkOf(nic) {
      const network = networks.findFor(project, nic);
      if (network !== undefined) needs.push(network);
      return network?.object.metadata.name;
    },
    isBorrowed: (name) => networks.bridges.some(({ borrowed }) => borrowed.object.metadata.name === name),
  };
  return { naming, needs, volumes };
}

function beginHeld({ inventory }: PlanningContext): object {
  return { from: { kind: 'Adoption', name: inventory.server.product }, hold: adoptionHold };
}

function findRootPool(devices: LxdDevices): string {
  return Object.values(devices).find(({ type, path }) => type === 'disk' && path === '/')?.['pool'] ?? '';
}

function listPresent(
  all: ReadonlyMap<string, PlannedAdoptionObject>,
  names: readonly string[],
): readonly PlannedAdoptionObject[] {
  return names.flatMap((name) => all.get(name) ?? []);
}
