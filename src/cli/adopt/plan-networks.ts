import { networkACLs, networks } from '../../api/generated/resources.ts';
import { systemNamespace } from '../../api/names.ts';
import { describeParentNetwork } from '../../lxd/describe-parent-network.ts';
import type { LxdNetwork, LxdConfigMap } from '../../lxd/lxd-objects.ts';
import { mapName } from '../../lxd/map-name.ts';
import { translateAcl } from '../../lxd/translate-acl.ts';
import { translateNetwork } from '../../lxd/translate-network.ts';
import { UsageError } from '../../base/usage-error.ts';
import { configBeforeAdoption, readSavedSourceConfig } from './kept-config.ts';
import { planObject, type PlannedAdoptionObject, type PlannedBridge, type PlanningContext } from './plan.ts';
import { defaultProject, type SourceProject } from './read-inventory.ts';

export interface NetworkPlan {
  readonly bridges: readonly PlannedBridge[];
  readonly others: readonly string[];
  /** A NIC that names a host interface gets its own Network. */
  findFor(project: SourceProject, nic: LxdConfigMap): PlannedAdoptionObject | undefined;
  /** Includes the networks that `findFor` has added. */
  list(): readonly PlannedAdoptionObject[];
}

/** Returns the project that holds the networks and ACLs which the instances of `project` use. */
export function findNetworkProject({ inventory }: PlanningContext, project: SourceProject): SourceProject {
  const isOwn = project.config?.['features.networks'] === 'true';
  return isOwn ? project : (inventory.projects.find(({ name }) => name === defaultProject) ?? project);
}

export function planNetworks(planning: PlanningContext): NetworkPlan {
  const used = new Map<string, PlannedAdoptionObject>();
  const bridges = [];
  const others = [];
  const keyOf = (project: SourceProject, name: string): string => `${project.name}/${name}`;
  // The networks of all projects are listed, because an OVN network needs its uplink.
  const all = planning.inventory.projects.flatMap((project) =>
    project.networks.map((network) => ({ project, network })),
  );
  for (const { project, network } of all.toSorted(
    (a, b) => Number(a.network.type === 'ovn') - Number(b.network.type === 'ovn'),
  )) {
    const uplink = used.get(`${defaultProject}/${network.config?.['network'] ?? ''}`);
    const own = planManaged(planning, project, network, uplink);
    if (own === undefined) others.push(`network ${network.name} of type ${network.type}`);
    else if (network.type !== 'bridge' || !planning.borrowsBridges)
      used.set(keyOf(project, network.name), own);
    else {
      const spec = {
        type: 'host-bridge',
        parent: network.name,
        namespaces: planning.inventory.projects.map(({ name }) => planning.nameOf({ kind: 'project', name })),
        description: `Until "muster adopt network ${network.name}".`,
      };
      const borrowed = planObject(planning, networks, own.old, {
        spec,
        name: mapName('network', network.name),
      });
      bridges.push({ name: network.name, borrowed, own });
      used.set(keyOf(project, network.name), readSavedSourceConfig(network) === undefined ? borrowed : own);
    }
  }
  return {
    bridges,
    others,
    list: () => [...used.values()],
    findFor(project, nic) {
      const { network = nic['nictype'] === 'bridged' ? nic['parent'] : undefined } = nic;
      const managed = used.get(keyOf(findNetworkProject(planning, project), network ?? ''));
      if (managed !== undefined || nic['nictype'] === undefined) return managed;
      const made = planParent(planning, project, nic);
      if (made === undefined) return undefined;
      if (!used.has(made.object.metadata.name)) used.set(made.object.metadata.name, made);
      return used.get(made.object.metadata.name);
    },
  };
}

function planManaged(
  planning: PlanningContext,
  project: SourceProject,
  network: LxdNetwork,
  uplink: PlannedAdoptionObject | undefined,
): PlannedAdoptionObject | undefined {
  const { inventory, nameOf } = planning;
  const config = configBeforeAdoption(network);
  const old = { kind: 'network', name: network.name, project: project.name } as const;
  // Each network has its own default action for unmatched traffic, so each gets its own copy of the ACL.
  const nameAcl = (name: string): string =>
    `${nameOf(old)}.${nameOf({ kind: 'acl', name, project: project.name })}`;
  const translated = translateNetwork(
    { ...network, config },
    {
      nameOf: (kind, name) =>
        kind === 'acl'
          ? nameAcl(name)
          : kind === 'network'
            ? (uplink?.object.metadata.name ?? name)
            : nameOf({ kind, name }),
    },
    inventory.server.product,
  );
  if (translated === undefined) return undefined;
  const named = config['security.acls']?.split(',').map((name) => name.trim()) ?? [];
  const acls = project.acls
    .filter(({ name }) => named.includes(name))
    .map((acl) =>
      planObject(
        planning,
        networkACLs,
        { kind: 'acl', name: acl.name, project: project.name },
        {
          ...translateAcl(acl, config),
          name: nameAcl(acl.name),
          namespace: systemNamespace,
        },
      ),
    );
  const isPrivate = project.name !== defaultProject;
  const spec = {
    ...translated.spec,
    ...(isPrivate && { namespaces: [nameOf({ kind: 'project', name: project.name })] }),
  };
  return planObject(planning, networks, old, {
    spec,
    left: translated.left,
    needs: [...acls, ...(uplink ? [uplink] : [])],
  });
}

function planParent(
  planning: PlanningContext,
  project: SourceProject,
  nic: LxdConfigMap,
): PlannedAdoptionObject | undefined {
  const { nictype, parent, vlan } = nic;
  try {
    const spec = describeParentNetwork(nic, planning.nameOf({ kind: 'project', name: project.name }), '');
    // NICs with different grants need separate Networks, so the grants are part of the name.
    const hasGrants = spec.grants !== undefined || spec.unfilteredInstances !== undefined;
    const words = [nictype, parent, vlan, hasGrants && JSON.stringify(spec)].filter(Boolean).join('-');
    const old = { kind: 'network', name: mapName('network', words) } as const;
    return planObject(planning, networks, old, { spec });
  } catch (error) {
    if (error instanceof UsageError) return undefined;
    throw error;
  }
}
