import { isApiError } from '../../../api/api-error.ts';
import { networks, profiles, storagePools } from '../../../api/generated/resources.ts';
import type { KubernetesObject, ObjectMeta } from '../../../api/meta.ts';
import type { Resource } from '../../../api/resource.ts';
import { sanitizeLine } from '../../../base/sanitize-line.ts';
import { formatDiagnostic } from '../../../documents/document-error.ts';
import type { YamlNode } from '../../../documents/node.ts';
import type { Schema } from '../../../documents/to-json.ts';
import type { LxdForm, TranslationContext } from '../../../lxd/forms/lxd-form.ts';
import { readDocument } from '../../../lxd/forms/read-document.ts';
import { requestOnce } from '../../../runtime/request.ts';
import type { ClusterConnection } from '../cluster-connection.ts';
import { listIfAllowed } from '../../instance/shared/require-existing.ts';

export interface InputFlags {
  /** The document on standard input. */
  readonly input?: YamlNode | undefined;
}

export interface InputOptions<Spec> extends InputFlags {
  readonly form?: LxdForm<Spec> | undefined;
  /** The spec that LXD's form is applied to. It is the result if there is no input. */
  readonly stored: Spec;
  readonly site?: Omit<TranslationContext, 'note'> | undefined;
  readonly whenBoth?: 'lxd' | 'spec';
}

export interface Input<Spec> {
  readonly spec: Spec;
  /** The metadata, if the input is a whole object. */
  readonly given: Partial<ObjectMeta>;
  /** The part of `given` that a user can set. */
  readonly metadata: Pick<ObjectMeta, 'annotations' | 'labels'>;
  /** Runs the write, and names the line of a field that the API refuses. */
  readonly write: <T>(send: () => Promise<T>) => Promise<T>;
}

interface OpenApiDocument {
  readonly components: { readonly schemas: Readonly<Record<string, PublishedSchema>> };
}

interface PublishedSchema extends Schema {
  readonly 'x-kubernetes-group-version-kind'?: readonly { readonly kind: string }[];
}

const objectMeta = 'io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta';
const deadlineMs = 15_000;

/** Reads a document in any of the forms that `edit` and `create` take, and prints the notes of its translation. */
export async function readInputDocument<Spec extends object>(
  connection: ClusterConnection,
  resource: Resource<KubernetesObject>,
  { input, form, stored, site, whenBoth = 'lxd' }: InputOptions<Spec>,
): Promise<Input<Spec>> {
  if (input === undefined) return { spec: stored, given: {}, metadata: {}, write: (send) => send() };
  const [schema, known] = await Promise.all([
    readSchema(connection, resource),
    form?.fields.includes('devices') === true ? listReferenceableObjects(connection) : {},
  ]);
  const notes = new Set<string>();
  const options = { stored, whenBoth, site: { ...known, ...site, note: (text: string) => notes.add(text) } };
  const { spec, metadata = {}, locate } = readDocument(input, { ...resource, schema, form }, options);
  for (const note of notes) printNote(note);
  const given = metadata as Partial<ObjectMeta>; // the API validates the metadata
  const { labels, annotations } = given;
  return {
    spec,
    given,
    metadata: { ...(labels && { labels }), ...(annotations && { annotations }) },
    write: (send) =>
      send().catch((cause: unknown) => {
        const field = isApiError(cause, 'Invalid') ? cause.status.details?.causes?.[0]?.field : undefined;
        if (field?.startsWith('spec') !== true) throw cause;
        throw new Error(formatDiagnostic({ ...locate(field), problem: 'refused' }), { cause });
      }),
  };
}

/** Lists what devices and instances can refer to. */
export async function listReferenceableObjects(
  connection: ClusterConnection,
): Promise<Omit<TranslationContext, 'note'>> {
  const [lans, pools, shared] = await Promise.all([
    listIfAllowed(connection, networks, ''),
    listIfAllowed(connection, storagePools, ''),
    listIfAllowed(connection, profiles, connection.namespace),
  ]);
  return {
    networks: lans && new Map(lans.map(({ metadata, spec }) => [metadata.name, spec])),
    pools: pools?.map(({ metadata }) => metadata.name),
    profiles: shared?.map(({ metadata }) => metadata.name),
  };
}

export function printNote(text: string): void {
  console.error(`note: ${sanitizeLine(text)}`);
}

/** Returns the schema of a kind's whole object from the cluster's OpenAPI document, which every user may read. */
async function readSchema(
  { endpoint, signal }: Pick<ClusterConnection, 'endpoint' | 'signal'>,
  { apiVersion, kind }: Resource<KubernetesObject>,
): Promise<Schema> {
  const path = `/openapi/v3/${apiVersion.includes('/') ? 'apis' : 'api'}/${apiVersion}`;
  const document = await requestOnce<OpenApiDocument>(endpoint, { method: 'GET', path }, deadlineMs, signal);
  const { schemas } = document.components;
  const schema = Object.values(schemas).find(
    (one) => one['x-kubernetes-group-version-kind']?.[0]?.kind === kind,
  );
  if (schema === undefined) throw new Error(`the cluster has no kind ${kind} in ${apiVersion}`);
  return { ...schema, properties: { ...schema.properties, metadata: schemas[objectMeta] ?? {} } };
}
