import { isDeepStrictEqual } from 'node:util';
import { admissionPolicies, admissionPolicyBindings } from '../../api/access/admission-policy.ts';
import { namespaces, resourceQuotas } from '../../api/builtin.ts';
import { describeMissingLevel } from '../../api/cluster/feature-level.ts';
import {
  backupRestores,
  backupSchedules,
  cephClusters,
  cephDisks,
  clusterLinks,
  clusters,
  fenceDevices,
  gitRepositories,
  identities,
  images,
  instances,
  instanceSets,
  members,
  networkACLs,
  networkForwards,
  networks,
  notifiers,
  operations,
  placementGroups,
  profiles,
  replicators,
  restorePoints,
  restrictions,
  snapshots,
  storagePools,
  storageVolumes,
  transfers,
  trashItems,
} from '../../api/generated/resources.ts';
import { hwaddrsAnnotation } from '../../api/instance/kept-hwaddrs.ts';
import { failoverTargetAnnotation } from '../../api/link/failover.ts';
import { replicaModeLabel } from '../../api/link/replica.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import { clusterName, imageBytesResource } from '../../api/names.ts';
import type { Resource } from '../../api/resource.ts';
import { skipTrashAnnotation } from '../../api/storage/trash.ts';
import { valueAt } from '../../base/json-object.ts';
import { forbiddenWrite } from '../registry/refusals.ts';
import type { AdmissionRule } from './admission-rule.ts';
import { viewStore } from './store-view.ts';

/** A field's name; `*` for each entry of a map or list; or, as the last step, a pattern of the value or of a map's keys. */
type PathStep = RegExp | string;
/** Without a path, the whole kind is new. */
type GatedField = readonly [level: number, Resource<KubernetesObject>, ...path: PathStep[]];

/** The level 4 settings in the spec of an instance or a profile. */
const settings: readonly (readonly PathStep[])[] = [
  ['backup'],
  ['boot', 'autostart'],
  ['boot', 'firmware', /^BIOS$/],
  ['boot', 'restartPolicy'],
  ...['networkConfigFrom', 'sshKeys', 'userDataFrom', 'vendorDataFrom'].map((field) => ['cloudInit', field]),
  ['config', /^environment\..*[.-]/],
  ['devices', '*', 'config'],
  ...['gid', 'mode', 'uid'].map((field) => ['devices', '*', 'disk', field]),
  ['env'],
  ['envFrom'],
  ['files'],
  ['linux'],
  ['liveness'],
  ['raw'],
  ['resources', 'memory', /%$/],
  ['resources', 'swap', /^unlimited$/],
  ['security', 'guestSocket'],
  ['security', 'interceptMknod'],
  ['security', 'interceptSetxattr'],
];
const ofApplication = [
  'additionalGroups',
  'capabilities',
  'hostname',
  'noNewPrivileges',
  'readOnlyRoot',
  'environment',
  'extraHosts',
  'nameServers',
  'searchDomains',
];
const instanceSettings = [
  ...settings,
  ['dnsAliases'],
  ['ephemeral'],
  ['guestOS'],
  ['hardwareVersion', /^2$/],
  ...ofApplication.map((field) => ['application', field]),
];
const rolloutFields = [
  'minReadySeconds',
  'paused',
  'progressDeadlineSeconds',
  'restartedAt',
  'revisionHistoryLimit',
  'updateStrategy',
  'volumeClaimTemplates',
];
const ofSchedule = ['drill', 'format', 'keepDaily', 'keepMonthly', 'keepWeekly', 'namespaces', 'selector'];
const aclRuleFields = [
  ...['disabled', 'localAddresses', 'sourcePorts'].map((field) => [field]),
  ...['from', 'to'].flatMap((side) => ['external', 'ipRange'].map((field) => [side, '*', field])),
];
const grants = ['gids', 'kernelModules', 'networks', 'rawLxc', 'sysctls', 'uids'];

/** The fields that a member of an earlier release would store but ignore, which would lose data or bypass a limit. */
export const gatedFields: readonly GatedField[] = [
  [2, instances, 'spec', 'hold'],
  [2, instances, 'spec', 'application'],
  [2, instances, 'spec', 'rebuildOnImageUpdate'],
  [2, storageVolumes, 'spec', 'hold'],
  [2, snapshots, 'spec', 'from'],
  [2, namespaces, 'metadata', 'labels', replicaModeLabel],
  [2, namespaces, 'metadata', 'annotations', failoverTargetAnnotation],
  [2, clusterLinks, 'spec', 'failover'],
  [2, transfers],
  [2, replicators],
  [2, restrictions],
  [3, backupSchedules],
  [3, clusters, 'spec', 'upgrade'],
  [3, cephClusters],
  [3, cephDisks],
  [3, storagePools, 'spec', 'btrfs'],
  [3, storagePools, 'spec', 'ceph', 'managed'],
  [3, storagePools, 'spec', 'cephfs', 'managed'],
  [3, storagePools, 'spec', 'waitsForEntries'],
  [4, clusters, 'spec', 'oidc', 'clientSecretName'],
  [4, clusters, 'spec', 'cpuBaselines', '*', 'flags'],
  [4, clusters, 'spec', 'proxy'],
  [4, clusters, 'spec', 'lxdAPI'],
  [4, identities, 'spec', 'certificates'],
  [4, identities, 'spec', 'trustToken'],
  [4, backupRestores],
  ...ofSchedule.map((field): GatedField => [4, backupSchedules, 'spec', field]),
  [4, members, 'spec', 'evacuation', 'remove'],
  [4, instances, 'spec', 'security', 'idmapSize'],
  [4, profiles, 'spec', 'security', 'idmapSize'],
  [4, resourceQuotas, 'spec', 'hard', 'requests.storage'],
  [4, resourceQuotas, 'spec', 'hard', imageBytesResource],
  [4, resourceQuotas, 'spec', 'hard', 'muster.dev/addresses'],
  [4, fenceDevices, 'spec', 'group'],
  [4, instances, 'spec', 'moveToPool'],
  [4, snapshots, 'spec', 'from', 'namespace'],
  [4, snapshots, 'spec', 'group'],
  [4, transfers, 'spec', 'targetNamespace'],
  [4, operations],
  [4, restorePoints],
  [4, notifiers],
  [4, gitRepositories, 'spec', 'hold'],
  ...rolloutFields.map((field): GatedField => [4, instanceSets, 'spec', field]),
  ...instanceSettings.map((path): GatedField => [4, instances, 'spec', ...path]),
  ...instanceSettings.map((path): GatedField => [4, instanceSets, 'spec', 'template', 'spec', ...path]),
  ...[...settings, ['snapshots']].map((path): GatedField => [4, profiles, 'spec', ...path]),
  ...grants.map((field): GatedField => [4, clusters, 'spec', 'hostAccess', '*', field]),
  [4, storagePools, 'spec', 'nfs'],
  [4, networks, 'spec', 'raw'],
  [4, networkForwards, 'spec', 'drainSeconds'],
  [5, networks, 'spec', 'acls', '*', /\//],
  [5, networks, 'spec', 'aclDefaults'],
  [5, networks, 'spec', 'type', /^p2p$/],
  ...aclRuleFields.map((path): GatedField => [5, networkACLs, 'spec', '*', 'rules', '*', ...path]),
  [5, networkForwards, 'spec', 'otherPorts'],
  [5, networkForwards, 'spec', 'ports', '*', 'targetAddress'],
  [4, restrictions, 'spec', 'interception'],
  [5, instances, 'spec', 'snapshots', 'schedule', /@startup/],
  [5, profiles, 'spec', 'snapshots', 'schedule', /@startup/],
  [5, instanceSets, 'spec', 'template', 'spec', 'snapshots', 'schedule', /@startup/],
  [5, clusters, 'spec', 'hostAccess', '*', 'instanceUID'],
  [5, networks, 'spec', 'grants', '*', 'instanceUID'],
  [5, instances, 'spec', 'devices', '*', 'nic', 'hostName', /^veth[^-]/],
  [5, profiles, 'spec', 'devices', '*', 'nic', 'hostName', /^veth[^-]/],
  [5, clusters, 'spec', 'trash'],
  [5, clusters, 'spec', 'shutdown'],
  [5, clusters, 'spec', 'tunnelEncryption', /^wireguard$/],
  [5, clusters, 'spec', 'healing', 'coldStartSeconds'],
  [5, instances, 'spec', 'boot', 'after'],
  [5, instanceSets, 'spec', 'template', 'spec', 'boot', 'after'],
  [5, instances, 'spec', 'mustSurvive'],
  [5, instanceSets, 'spec', 'mustSurvive'],
  [5, instanceSets, 'spec', 'template', 'spec', 'mustSurvive'],
  [5, clusters, 'spec', 'lxdAPI', 'grantIn'],
  [5, operations, 'spec', 'trashItem'],
  [5, operations, 'spec', 'withSettings'],
  [5, snapshots, 'spec', 'replaces'],
  [5, backupRestores, 'spec', 'trashItem'],
  [5, instances, 'metadata', 'annotations', hwaddrsAnnotation],
  [5, instances, 'spec', 'from', 'kind', /^Empty$/],
  [5, storageVolumes, 'spec', 'config'],
  [5, storagePools, 'spec', 'dir', 'requiresSource'],
  [5, storagePools, 'spec', 'rsyncKiBPerSecond'],
  [5, images, 'spec', 'source', 'compression'],
  [5, operations, 'spec', 'to', 'compression'],
  [5, resourceQuotas, 'spec', 'hard', /^muster\.dev\/(containers|processes|virtual-machines)$/],
  [5, namespaces, 'metadata', 'annotations', /^muster\.dev\/shares-(images|profiles)$/],
  [6, trashItems, 'spec', 'reason', /^(Healed|Stray|Swapped)$/],
  [6, backupSchedules, 'spec', 'lockDays'],
  [6, backupSchedules, 'status', 'lockedUntil'],
  [6, backupSchedules, 'status', 'versionList'],
  [6, storagePools, 'spec', 'members', '*', 'size'],
  [6, members, 'spec', 'roles', '*', /^witness$/],
  [6, members, 'status', 'follows'],
  [6, instances, 'status', 'swap'],
  [6, storageVolumes, 'status', 'swap'],
  [6, storageVolumes, 'status', 'setBackEpoch'],
  [6, snapshots, 'spec', 'withVolumes'],
  [6, snapshots, 'spec', 'partOf'],
  [6, snapshots, 'spec', 'capture', 'volumes'],
  [6, operations, 'spec', 'withVolumes'],
  [6, backupRestores, 'spec', 'snapshot'],
  [6, instanceSets, 'spec', 'updateStrategy', 'withVolumes'],
  [6, instances, 'spec', 'snapshots', 'withVolumes'],
  [6, profiles, 'spec', 'snapshots', 'withVolumes'],
  [6, instanceSets, 'spec', 'template', 'spec', 'snapshots', 'withVolumes'],
  [7, instances, 'status', 'standby', 'check'],
  [7, restrictions, 'spec', 'standby'],
  [7, restrictions, 'spec', 'standbyEverySeconds'],
  [7, operations, 'spec', 'action', /^(Move|Rename)$/],
  [7, operations, 'spec', 'pool'],
  [7, operations, 'spec', 'to', 'keep'],
  [7, operations, 'status', 'formerRoot'],
  [7, gitRepositories, 'spec', 'decryptionSecretName'],
  [7, gitRepositories, 'spec', 'dependsOn'],
  [7, members, 'spec', 'preSharedKeySecret'],
  [7, members, 'status', 'state', /^(Pending|Unreachable)$/],
  [7, clusterLinks, 'spec', 'preSharedKeySecret'],
  [7, instances, 'spec', 'expiresAt'],
  [7, restrictions, 'spec', 'maxLifetimeSeconds'],
  [7, namespaces, 'metadata', 'annotations', skipTrashAnnotation],
  [7, admissionPolicies],
  [7, admissionPolicyBindings],
  [7, placementGroups, 'spec', 'autoRepair'],
];

const noveltiesByPlural = Map.groupBy(
  gatedFields.map(([level, resource, ...path]) => ({ level, resource, path })),
  ({ resource }) => resource.plural,
);

/** Rejects fields that some members do not support yet, or would not after a downgrade. Existing values may be kept or removed. */
export const admitFeatureLevel: AdmissionRule = ({ kind, place, object, stored }, { store }) => {
  const { plural } = kind.served;
  const apiVersion = object?.['apiVersion'];
  // The level never decreases, so a stale value errs on the safe side. A newly created cluster has no level yet.
  const present = viewStore(store).get(clusters, { name: clusterName })?.status?.featureLevel ?? Infinity;
  for (const { level, resource, path } of noveltiesByPlural.get(plural) ?? []) {
    if (present >= level || resource.apiVersion !== apiVersion || !isNew(stored, object, path)) continue;
    const what = path.length === 0 ? `a ${resource.kind}` : describePath(path);
    throw forbiddenWrite(kind, place.name, `${what} ${describeMissingLevel(level, present)}`);
  }
  return undefined;
};

function describePath(path: readonly PathStep[]): string {
  const fields = path.filter((step) => typeof step === 'string');
  return `${fields.length < path.length ? 'this value of ' : ''}${fields.join('.')}`;
}

function isNew(stored: unknown, object: unknown, path: readonly PathStep[]): boolean {
  if (path.length === 0) return stored === undefined;
  const values = listValues(object, path);
  const before = values.length === 0 ? [] : listValues(stored, path);
  return values.some((value) => !before.some((old) => isDeepStrictEqual(old, value)));
}

function listValues(value: unknown, [step, ...rest]: readonly PathStep[]): readonly unknown[] {
  if (value === undefined || value === null) return [];
  if (step === undefined) return [value];
  if (step instanceof RegExp)
    return (
      typeof value === 'string' || typeof value === 'number' ? [`${value}`] : Object.keys(value)
    ).filter((text) => step.test(text));
  const children: readonly unknown[] = step === '*' ? Object.values(value) : [valueAt(value, [step])];
  return children.flatMap((child) => listValues(child, rest));
}
