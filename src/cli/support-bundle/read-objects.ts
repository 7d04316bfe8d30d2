import { text } from 'node:stream/consumers';
import {
  configMaps,
  customResourceDefinitions,
  events,
  secrets,
  type CustomResourceDefinition,
} from '../../api/builtin.ts';
import { decodeSecretText } from '../../api/formats/secret-text.ts';
import { musterGroup, type KubernetesObject } from '../../api/meta.ts';
import type { Resource } from '../../api/resource.ts';
import { describeError } from '../../base/describe-error.ts';
import { sendStreamingRequest } from '../../runtime/send-streaming-request.ts';
import type { ClusterConnection } from '../shared/cluster-connection.ts';
import {
  eventSchema,
  keepAllowlistedValues,
  metadataSchema,
  type Schema,
  type ExaminedStrings,
} from './keep-allowlisted-values.ts';

/** The content of a bundle, before it is scrubbed. */
export interface RawBundleContent extends ExaminedStrings {
  /** By file name: a string, or a value to write as JSON. */
  readonly files: Map<string, unknown>;
  readonly problems: string[];
}

// Reads from the member's cache, which works without a quorum too.
const anyState = { resourceVersion: '0' };
// Sessions are left out, because their names are the credentials that browsers sign in with.
const leftOut = new Set(['sessions']);

/** Adds one member's view of the cluster. Read errors are noted, and do not stop the other reads. */
export async function readObjects(
  { clusterApi, endpoint, signal }: ClusterConnection,
  gathered: RawBundleContent,
): Promise<void> {
  const note = (what: string) => (error: unknown) =>
    void gathered.problems.push(`${what}: ${describeError(error)}`);
  const list = async <T extends KubernetesObject>(resource: Resource<T>): Promise<readonly T[]> =>
    (await clusterApi.list(resource, anyState, signal).catch(note(resource.plural)))?.items ?? [];
  const definitions = (await list(customResourceDefinitions)).filter(
    ({ spec }) => spec.group === musterGroup,
  );
  // Words from Muster's own schemas are not secret, wherever else they appear.
  gathered.kept.push(JSON.stringify(definitions.map(({ spec }) => spec)));
  for (const { resource, schema } of definitions
    .map(describeKind)
    .filter((one) => !leftOut.has(one.resource.plural))) {
    const objects = (await list(resource)).map((object) => keepAllowlistedValues(object, schema, gathered));
    if (objects.length > 0) gathered.files.set(`objects/${resource.plural}.json`, objects);
  }
  // An Event's other fields are written by Muster, so they must not be treated as secrets.
  gathered.files.set(
    'events.json',
    (await list(events)).map((event) =>
      keepAllowlistedValues(event, eventSchema, { kept: gathered.kept, withheld: [] }),
    ),
  );
  // These values are read only so that they can be scrubbed from messages.
  for (const { data = {} } of await list(secrets))
    for (const value of Object.values(data)) gathered.withheld.push(value, decodeSecretText(value));
  for (const { data = {} } of await list(configMaps))
    for (const value of Object.values(data)) gathered.withheld.push(value);
  for (const [file, path] of [
    ['metrics.txt', '/metrics'],
    ['server-version.json', '/version'],
  ] as const)
    await sendStreamingRequest(endpoint, { method: 'GET', path }, signal)
      .then(async (answer) => gathered.files.set(file, await text(answer)))
      .catch(note(path));
}

function describeKind({ spec: { names, scope, versions } }: CustomResourceDefinition) {
  const { name = '', schema } = versions.find(({ storage }) => storage) ?? {};
  const { properties }: Schema = schema?.openAPIV3Schema ?? {};
  const resource: Resource<KubernetesObject> = {
    apiVersion: `${musterGroup}/${name}`,
    kind: names.kind,
    plural: names.plural,
    namespaced: scope === 'Namespaced',
  };
  return { resource, schema: { properties: { ...properties, metadata: metadataSchema } } };
}
