import { admissionPolicies, admissionPolicyBindings } from '../../api/access/admission-policy.ts';
import * as builtin from '../../api/builtin.ts';
import * as ours from '../../api/generated/resources.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import type { Resource } from '../../api/resource.ts';

type AnyResource = Resource<KubernetesObject>;

export interface ExportRule {
  readonly resource: AnyResource;
  /** Begins the name of the kind's directory. kubectl applies files in the order of their paths. */
  readonly step: number;
  /** The fields that no manifest gets: one-time requests, and the steps of a procedure. */
  readonly without: readonly string[];
}

const steps = { definitions: 1, access: 2, settings: 3, templates: 4, workloads: 5, last: 6 } as const;

function rule(resource: AnyResource, step: keyof typeof steps, ...without: readonly string[]): ExportRule {
  return { resource, step: steps[step], without };
}

/** Limits come last, because a limit may be newer than the instances that exceed it. */
export const exportRules: readonly ExportRule[] = [
  rule(builtin.customResourceDefinitions, 'definitions'),
  rule(builtin.namespaces, 'definitions', 'spec'),
  rule(builtin.clusterRoleBindings, 'access'),
  rule(builtin.clusterRoles, 'access'),
  rule(builtin.roleBindings, 'access'),
  rule(builtin.roles, 'access'),
  rule(builtin.serviceAccounts, 'access'),
  rule(ours.identities, 'access', 'spec.trustToken'),
  rule(builtin.configMaps, 'settings'),
  rule(builtin.secrets, 'settings'),
  rule(ours.cephClusters, 'settings'),
  rule(ours.cephDisks, 'settings'),
  rule(ours.clusterGroups, 'settings'),
  rule(ours.clusterLinks, 'settings'),
  rule(ours.clusters, 'settings', 'spec.shutdown', 'spec.upgrade', 'spec.upgradeHold.finish'),
  rule(ours.fenceDevices, 'settings'),
  rule(ours.imageRemotes, 'settings'),
  rule(ours.members, 'settings', 'spec.evacuated', 'spec.evacuation', 'spec.update'),
  rule(ours.networkACLs, 'settings'),
  rule(ours.networkAddressSets, 'settings'),
  rule(ours.networks, 'settings'),
  rule(ours.networkZones, 'settings'),
  rule(ours.notifiers, 'settings'),
  rule(ours.storagePools, 'settings'),
  rule(ours.images, 'templates', 'spec.refresh'),
  rule(ours.placementGroups, 'templates'),
  rule(ours.profiles, 'templates'),
  rule(ours.storageVolumes, 'templates', 'spec.hold', 'spec.restore'),
  rule(
    ours.instances,
    'workloads',
    ...ofSpec('hold', 'live', 'moveToPool', 'rebuild', 'renamedFrom', 'restore'),
  ),
  rule(ours.instanceSets, 'workloads', 'spec.restartedAt'),
  rule(ours.networkForwards, 'workloads'),
  rule(admissionPolicies, 'last'),
  rule(admissionPolicyBindings, 'last'),
  rule(builtin.limitRanges, 'last'),
  rule(builtin.resourceQuotas, 'last'),
  rule(ours.backupSchedules, 'last', 'spec.run', 'spec.drill.run'),
  rule(ours.disruptionBudgets, 'last'),
  rule(ours.gitRepositories, 'last', 'spec.approvedCommit'),
  rule(ours.replicators, 'last', 'spec.run'),
  rule(ours.restrictions, 'last'),
];

/** The kinds of Muster's CRDs that are not exported, each with the reason. */
export const omittedKinds: ReadonlyMap<string, 'data' | 'generated' | 'request'> = new Map([
  [ours.backupRestores.kind, 'request'],
  [ours.maintenanceReviews.kind, 'request'],
  [ours.networkPorts.kind, 'generated'],
  [ours.operations.kind, 'request'],
  [ours.restorePoints.kind, 'generated'],
  [ours.sessions.kind, 'generated'],
  [ours.snapshots.kind, 'data'],
  [ours.transfers.kind, 'request'],
  [ours.trashItems.kind, 'data'],
]);

export function buildRuleOfCustomKind(resource: AnyResource): ExportRule {
  return rule(resource, 'last');
}

/** Also compares the API version, because a user's kind may have the name of one of ours. */
export function isKind<T extends KubernetesObject>(
  object: Pick<KubernetesObject, 'apiVersion' | 'kind'>,
  { apiVersion, kind }: Resource<T>,
): object is T {
  return object.kind === kind && object.apiVersion === apiVersion;
}

function ofSpec(...fields: readonly string[]): readonly string[] {
  return fields.map((field) => `spec.${field}`);
}
