import { formatAgeOf } from '../../api/formats/human-age.ts';
import { type JsonObject, asObject, asText, isJsonObject, valueAt } from '../../base/json-object.ts';
import type { ServedKind } from '../schema/served-kind.ts';
import { type Column, printerColumn } from './column.ts';
import { compileJsonPath } from '../../api/formats/json-path.ts';

type Cell = Column['cell'];

/** Returns Kubernetes' familiar columns for built-in kinds whose columns a JSONPath cannot express, otherwise undefined. */
export function builtInColumns({ group, kind, builtIn }: ServedKind): readonly Column[] | undefined {
  if (!builtIn) return undefined;
  const key = `${group}/${kind}`;
  return Object.hasOwn(columns, key) ? columns[key] : undefined;
}

const age = printerColumn({ name: 'Age', type: 'date', jsonPath: '.metadata.creationTimestamp' });
const createdAt = text('Created At', pathCell('.metadata.creationTimestamp'));
const dataCount: Column = {
  definition: { name: 'Data', type: 'string', format: '', description: 'Number of entries.', priority: 0 },
  cell: (object) => countKeys(object['data']) + countKeys(object['binaryData']),
};

const columns: Readonly<Record<string, readonly Column[]>> = {
  '/ConfigMap': [dataCount, age],
  '/Event': eventColumns(),
  '/Pod': [
    text('Ready', (object) => (findReady(object)[0] === true ? '1/1' : '0/1')),
    text('Status', describePhase),
    age,
    text('IP', pathCell('.status.podIP'), 1),
    text('Node', pathCell('.spec.nodeName'), 1),
    text('Restarts', pathCell('.status.containerStatuses[0].restartCount'), 1),
  ],
  '/Node': [
    text('Status', describeNode),
    text('Roles', describeRoles),
    age,
    text('Version', pathCell('.status.nodeInfo.kubeletVersion')),
    text('Internal-IP', pathCell('.status.addresses[?(@.type=="InternalIP")].address'), 1),
    text('Kernel-Version', pathCell('.status.nodeInfo.kernelVersion'), 1),
  ],
  '/Namespace': [text('Status', pathCell('.status.phase')), age],
  '/LimitRange': [createdAt],
  'admissionregistration.k8s.io/ValidatingAdmissionPolicy': [
    text('Validations', (object) => countItems(valueAt(object, ['spec', 'validations']))),
    text('ParamKind', pathCell('.spec.paramKind.kind')),
    age,
  ],
  'admissionregistration.k8s.io/ValidatingAdmissionPolicyBinding': [
    text('PolicyName', pathCell('.spec.policyName')),
    text('ParamRef', pathCell('.spec.paramRef.name')),
    age,
  ],
  '/ResourceQuota': [
    text('Request', (object) => describeQuota(object, (name) => !name.startsWith('limits.'))),
    text('Limit', (object) => describeQuota(object, (name) => name.startsWith('limits.'))),
    age,
  ],
  '/ServiceAccount': [text('Secrets', (object) => countItems(object['secrets'])), age],
  '/Secret': [text('Type', pathCell('.type')), dataCount, age],
  'coordination.k8s.io/Lease': [text('Holder', pathCell('.spec.holderIdentity')), age],
  'apiextensions.k8s.io/CustomResourceDefinition': [createdAt],
  'rbac.authorization.k8s.io/Role': [createdAt],
  'rbac.authorization.k8s.io/ClusterRole': [createdAt],
  'rbac.authorization.k8s.io/RoleBinding': bindingColumns(),
  'rbac.authorization.k8s.io/ClusterRoleBinding': bindingColumns(),
};

function text(name: string, cell: Cell, priority = 0): Column {
  return { definition: { name, type: 'string', format: '', description: '', priority }, cell };
}

function pathCell(jsonPath: string): Cell {
  const find = compileJsonPath(jsonPath);
  return (object) => find(object)[0] ?? '';
}

/** Returns a function that gives the first non-empty value among the paths. */
function firstOf(...jsonPaths: readonly string[]): (object: JsonObject) => unknown {
  const finds = jsonPaths.map(compileJsonPath);
  return (object) =>
    finds
      .map((find) => find(object)[0])
      .find((value) => value !== undefined && value !== null && value !== '');
}

function ageCell(...jsonPaths: readonly string[]): Cell {
  const find = firstOf(...jsonPaths);
  return (object, now) => {
    const time = find(object);
    return time === undefined ? '<unknown>' : formatAgeOf(time, now);
  };
}

const findReady = compileJsonPath('.status.containerStatuses[0].ready');
const findReason = firstOf('.status.reason', '.status.phase');

function describePhase(pod: JsonObject): string {
  return asObject(pod['metadata'])['deletionTimestamp'] === undefined
    ? asText(findReason(pod))
    : 'Terminating';
}

const findNodeReady = compileJsonPath('.status.conditions[?(@.type=="Ready")].status');
const findCordon = compileJsonPath('.spec.unschedulable');

function describeNode(node: JsonObject): string {
  const isReady = findNodeReady(node)[0] === 'True';
  return `${isReady ? 'Ready' : 'NotReady'}${findCordon(node)[0] === true ? ',SchedulingDisabled' : ''}`;
}

function describeRoles(node: JsonObject): string {
  const prefix = 'node-role.kubernetes.io/';
  const labels = Object.keys(asObject(asObject(node['metadata'])['labels']));
  const roles = labels.filter((label) => label.startsWith(prefix)).map((label) => label.slice(prefix.length));
  return roles.toSorted().join(',') || '<none>';
}

/** Formats a quota's usage as kubectl does: `cpu: 3/8, secrets: 1/10`. */
function describeQuota({ status }: JsonObject, isShown: (name: string) => boolean): string {
  const { hard, used } = isJsonObject(status) ? status : {};
  if (!isJsonObject(hard)) return '';
  const usedOf = (name: string): string => asText(isJsonObject(used) ? used[name] : undefined) || '0';
  return Object.entries(hard)
    .filter(([name]) => isShown(name))
    .toSorted(([one], [other]) => (one < other ? -1 : 1))
    .map(([name, limit]) => `${name}: ${usedOf(name)}/${asText(limit)}`)
    .join(', ');
}

function eventColumns(): Column[] {
  const subject = compileJsonPath('.involvedObject');
  return [
    text(
      'Last Seen',
      ageCell('.series.lastObservedTime', '.lastTimestamp', '.eventTime', '.metadata.creationTimestamp'),
    ),
    text('Type', pathCell('.type')),
    text('Reason', pathCell('.reason')),
    text('Object', (object) => describeSubject(subject(object)[0])),
    text('Subobject', pathCell('.involvedObject.fieldPath'), 1),
    text('Source', eventSource, 1),
    text('Message', (object) => asText(object['message']).trim()),
    text('First Seen', ageCell('.firstTimestamp', '.eventTime', '.metadata.creationTimestamp'), 1),
    text('Count', (object) => String(countOf(object)), 1),
    text('Name', pathCell('.metadata.name'), 1),
  ];
}

function describeSubject(subject: unknown): string {
  if (!isJsonObject(subject)) return '';
  const kind = asText(subject['kind']).toLowerCase();
  const name = asText(subject['name']);
  return name === '' ? kind : `${kind}/${name}`;
}

const findComponent = firstOf('.source.component', '.reportingComponent');
const findHost = firstOf('.source.host', '.reportingInstance');

function eventSource(object: JsonObject): string {
  return [findComponent(object), findHost(object)].map(asText).filter(Boolean).join(', ');
}

const findCount = firstOf('.series.count', '.count');

function countOf(object: JsonObject): number {
  const count = findCount(object);
  return typeof count === 'number' ? count : 1;
}

function bindingColumns(): Column[] {
  const role = compileJsonPath('.roleRef');
  return [
    text('Role', (object) => describeRole(role(object)[0])),
    age,
    text('Users', subjectsOf('User'), 1),
    text('Groups', subjectsOf('Group'), 1),
    text('ServiceAccounts', subjectsOf('ServiceAccount'), 1),
  ];
}

function describeRole(reference: unknown): string {
  if (!isJsonObject(reference)) return '';
  return `${asText(reference['kind'])}/${asText(reference['name'])}`;
}

function subjectsOf(kind: string): Cell {
  const find = compileJsonPath(`.subjects[?(@.kind=="${kind}")]`);
  return (object) =>
    find(object)
      .filter(isJsonObject)
      .map(({ namespace, name }) => [asText(namespace), asText(name)].filter(Boolean).join('/'))
      .join(', ');
}

function countItems(value: unknown): number {
  return Array.isArray(value) ? value.length : 0;
}

function countKeys(value: unknown): number {
  return isJsonObject(value) ? Object.keys(value).length : 0;
}
