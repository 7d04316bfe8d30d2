import { findCondition } from '../../../api/conditions.ts';
import { memberStateOf, type MemberState } from '../../../api/cluster/member-state.ts';
import type { Member, MemberStatus } from '../../../api/generated/member.ts';
import { musterGroup } from '../../../api/meta.ts';
import { isCordoned } from '../../../api/placement/evacuation.ts';
import { type JsonObject, omitUndefined } from '../../../base/json-object.ts';
import { builtInKind } from './built-in-kind.ts';
import { conditionSchema, field, resourceSchema } from './schema-parts.ts';
import { viewMetadata } from './view-metadata.ts';

const resourcesSchema = field.textMap('The amount of each resource.');

/** A view of each Member for Kubernetes tools. The only possible changes are `kubectl cordon` and `uncordon`. */
export const nodeKind = builtInKind({
  kind: 'Node',
  shortNames: ['no'],
  namespaced: false,
  selectableFields: ['spec.unschedulable'],
  schema: resourceSchema(
    'A Member (members.muster.dev) as Kubernetes tools see it. It can be read, cordoned and uncordoned.',
    {
      spec: field.object('The desired state of the member.', {
        unschedulable: field.flag('Whether the member accepts only instances that target it by name.'),
      }),
      status: field.object('The observed state of the member.', {
        addresses: field.list(
          "The member's addresses.",
          field.object('One address.', {
            type: field.text('InternalIP or Hostname.'),
            address: field.text('The address.'),
          }),
        ),
        capacity: resourcesSchema,
        allocatable: resourcesSchema,
        conditions: field.keyedList('Ready and DiskPressure.', conditionSchema, 'type'),
        nodeInfo: field.object("The member's software versions.", {
          architecture: field.text('The architecture as Go names it, such as amd64.'),
          bootID: field.text('Always empty.'),
          containerRuntimeVersion: field.text('The version of musterd, after muster://.'),
          kernelVersion: field.text('The release of its kernel.'),
          kubeProxyVersion: field.text('Always empty.'),
          kubeletVersion: field.text('The version of musterd.'),
          machineID: field.text('Always empty.'),
          operatingSystem: field.text('Always linux.'),
          osImage: field.text('Always empty.'),
          systemUUID: field.text('Always empty.'),
        }),
      }),
    },
  ),
  view: {
    of: { group: musterGroup, version: 'v1alpha1', plural: 'members' },
    canPatch: true,
    show: (stored) => showNode(stored as unknown as Member), // the Member was validated when stored
  },
});

function showNode(member: Member): JsonObject {
  const { metadata, status = {} } = member;
  const { addresses = [], roles = [], kernel = '', version = '' } = status;
  const architecture = architectures[status.architecture ?? ''] ?? status.architecture ?? '';
  const labels = {
    'kubernetes.io/hostname': metadata.name,
    'kubernetes.io/os': 'linux',
    'kubernetes.io/arch': architecture,
    ...Object.fromEntries(roles.map((role) => [`node-role.kubernetes.io/${role}`, ''])),
  };
  const capacity = describeCapacity(status.capacity);
  return {
    apiVersion: 'v1',
    kind: 'Node',
    metadata: viewMetadata(member, labels),
    spec: isCordoned(member) ? { unschedulable: true } : {},
    status: {
      capacity,
      allocatable: capacity,
      addresses: [
        ...addresses.map((address) => ({ type: 'InternalIP', address })),
        { type: 'Hostname', address: metadata.name },
      ],
      conditions: [describeReady(status), findCondition(status, 'DiskPressure')].filter(
        (one) => one !== undefined,
      ),
      nodeInfo: {
        architecture,
        operatingSystem: 'linux',
        kernelVersion: kernel,
        kubeletVersion: version,
        containerRuntimeVersion: version === '' ? '' : `muster://${version}`,
        // Typed clients require these fields. Members do not report them.
        bootID: '',
        kubeProxyVersion: '',
        machineID: '',
        osImage: '',
        systemUUID: '',
      },
    },
  };
}

function describeCapacity({ cpus, memoryBytes }: NonNullable<MemberStatus['capacity']> = {}): JsonObject {
  return omitUndefined({
    cpu: cpus?.toString(),
    memory: memoryBytes === undefined ? undefined : `${Math.floor(memoryBytes / 1024)}Ki`,
  });
}

const architectures: Readonly<Record<string, string>> = { x86_64: 'amd64', aarch64: 'arm64', i686: '386' };

const unready: Partial<Record<MemberState, string>> = {
  Pending: 'Unknown',
  Offline: 'Unknown',
  Blocked: 'False',
  Unreachable: 'False',
};

function describeReady(status: MemberStatus): JsonObject {
  const { state, message } = memberStateOf({ status });
  return omitUndefined({
    type: 'Ready',
    status: unready[state] ?? 'True',
    reason: state,
    message,
    lastTransitionTime: status.since,
  });
}
