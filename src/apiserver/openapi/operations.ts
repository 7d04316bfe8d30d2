import {
  type StoredSubresource,
  type SubresourceDocument,
  subresourcesOf,
} from '../subresources/stored-subresources.ts';
import type { ServedKind } from '../schema/served-kind.ts';
import { documentPath, metaTypes, schemaName } from './schema-names.ts';

export type Method = 'delete' | 'get' | 'patch' | 'post' | 'put';
export type Action = 'delete' | 'deletecollection' | 'get' | 'list' | 'patch' | 'post' | 'put';

export interface Operation {
  readonly method: Method;
  readonly action: Action;
  readonly description: string;
  readonly parameters: readonly Parameter[];
  /** The name of the request body's schema. */
  readonly body?: string;
  /** The name of the response's schema. */
  readonly answer: string;
  /** Set if a subresource has its own kind. */
  readonly document?: SubresourceDocument;
}

export interface Parameter {
  readonly name: string;
  readonly type: 'boolean' | 'integer' | 'string';
  readonly in: 'path' | 'query';
  readonly description: string;
}

export interface PathOperations {
  readonly path: string;
  readonly pathParameters: readonly Parameter[];
  readonly operations: readonly Operation[];
}

const query = (name: string, type: Parameter['type'], description: string): Parameter => ({
  name,
  type,
  in: 'query',
  description,
});
const inPath = (name: string, description: string): Parameter => ({
  name,
  type: 'string',
  in: 'path',
  description,
});
const nameParameter = inPath('name', 'Name of the object.');
const namespaceParameter = inPath('namespace', 'Namespace of the object.');
const listParameters = [
  query('labelSelector', 'string', 'Only objects with these labels.'),
  query('fieldSelector', 'string', 'Only objects with these fields.'),
  query('limit', 'integer', 'Maximum number of objects in one response.'),
  query('continue', 'string', 'Token from the previous page of the list.'),
  query('resourceVersion', 'string', 'The resource version to read, or to watch from.'),
  query('resourceVersionMatch', 'string', 'How resourceVersion is applied.'),
  query('timeoutSeconds', 'integer', 'Timeout of the watch, in seconds.'),
  query('watch', 'boolean', 'Send changes as they happen.'),
  query('allowWatchBookmarks', 'boolean', 'Also send bookmark events.'),
  query('sendInitialEvents', 'boolean', 'Begin a watch with the current state.'),
];
const dryRun = query('dryRun', 'string', '"All": validate the request, but store nothing.');
const fieldManager = query('fieldManager', 'string', 'Name of the manager that makes the change.');
const fieldValidation = query(
  'fieldValidation',
  'string',
  'Ignore, Warn or Strict: how unknown fields are handled.',
);
const writeParameters = [dryRun, fieldManager, fieldValidation];
const patchParameters = [
  ...writeParameters,
  query('force', 'boolean', 'Take fields over from other managers.'),
];
const deleteParameters = [
  dryRun,
  query('gracePeriodSeconds', 'integer', 'Seconds that the object has to terminate gracefully.'),
  query('propagationPolicy', 'string', 'Background, Foreground or Orphan.'),
];

/** Returns every path of a kind, with its operations. */
export function pathsOf(kind: ServedKind): PathOperations[] {
  const root = `/${documentPath(kind)}`;
  const base = kind.namespaced ? `${root}/namespaces/{namespace}/${kind.plural}` : `${root}/${kind.plural}`;
  const scope = kind.namespaced ? [namespaceParameter] : [];
  const everywhere = kind.namespaced
    ? [{ path: `${root}/${kind.plural}`, pathParameters: [], operations: [listOperation(kind)] }]
    : [];
  return [
    { path: base, pathParameters: scope, operations: collectionOperations(kind) },
    ...everywhere,
    { path: `${base}/{name}`, pathParameters: [nameParameter, ...scope], operations: itemOperations(kind) },
    ...subresourcesOf(kind).map((subresource) => ({
      path: `${base}/{name}/${subresource.name}`,
      pathParameters: [nameParameter, ...scope],
      operations: subresourceOperations(kind, subresource),
    })),
  ];
}

function read(action: 'get' | 'list', description: string, answer: string): Operation {
  return { method: 'get', action, description, parameters: action === 'list' ? listParameters : [], answer };
}

function write(method: 'patch' | 'post' | 'put', description: string, type: string): Operation {
  const [parameters, body] =
    method === 'patch' ? [patchParameters, metaTypes.patch] : [writeParameters, type];
  return { method, action: method, description, parameters, body, answer: type };
}

function remove(action: 'delete' | 'deletecollection', description: string): Operation {
  const parameters = action === 'delete' ? deleteParameters : [...listParameters, ...deleteParameters];
  const { deleteOptions: body, status: answer } = metaTypes;
  return { method: 'delete', action, description, parameters, body, answer };
}

function listOperation(kind: ServedKind): Operation {
  return read('list', `Lists or watches ${kind.kind} objects.`, schemaName(kind, kind.listKind));
}

function collectionOperations(kind: ServedKind): Operation[] {
  return [
    listOperation(kind),
    write('post', `Creates one ${kind.kind}.`, schemaName(kind, kind.kind)),
    remove('deletecollection', `Deletes all selected ${kind.kind} objects.`),
  ];
}

function itemOperations(kind: ServedKind): Operation[] {
  const what = `one ${kind.kind}`;
  return [...readAndWrite(schemaName(kind, kind.kind), what), remove('delete', `Deletes ${what}.`)];
}

function readAndWrite(type: string, what: string): Operation[] {
  return [
    read('get', `Reads ${what}.`, type),
    write('put', `Replaces ${what}.`, type),
    write('patch', `Changes ${what}.`, type),
  ];
}

function subresourceOperations(kind: ServedKind, { name, verbs, document }: StoredSubresource): Operation[] {
  const type = document?.schemaName ?? schemaName(kind, kind.kind);
  const what = `the ${name} of one ${kind.kind}`;
  const actions: Readonly<Record<string, string>> = {
    get: 'get',
    patch: 'patch',
    put: 'update',
    post: 'create',
  };
  return [...readAndWrite(type, what), write('post', `Creates ${what}.`, type)]
    .filter(({ method }) => verbs.some((verb) => verb === actions[method]))
    .map((operation) => ({ ...operation, ...(document === undefined ? {} : { document }) }));
}

/** Formats of a PATCH body that a kind takes. */
export function patchTypes({ builtIn }: ServedKind): string[] {
  return [
    'application/apply-patch+yaml',
    'application/json-patch+json',
    'application/merge-patch+json',
    ...(builtIn ? ['application/strategic-merge-patch+json'] : []),
  ];
}

export function operationId(kind: ServedKind, path: string, { action, method }: Operation): string {
  const place = path
    .split('/')
    .filter((part) => part !== '' && !part.startsWith('{'))
    .join('_');
  const item = path.includes('{name}') ? 'One' : 'All';
  return `${action}${kind.kind}${item}_${method}_${place}`.replaceAll(/[^A-Za-z0-9_]/gu, '_');
}
