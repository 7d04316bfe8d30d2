import type { KubernetesObject } from '../../api/meta.ts';
import type { Resource } from '../../api/resource.ts';
import type { Schema } from '../../documents/to-json.ts';
import { requestOnce } from '../../runtime/request.ts';
import type { ClusterConnection } from './cluster-connection.ts';

interface OpenApiDocument {
  readonly components: { readonly schemas: Readonly<Record<string, PublishedSchema>> };
}

interface PublishedSchema extends Schema {
  readonly 'x-kubernetes-group-version-kind'?: readonly { readonly kind: string }[];
}

const objectMeta = 'io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta';
const deadlineMs = 15_000;

/** Returns the schema of a kind's whole object from the cluster's OpenAPI document, which every user may read. */
export async function readSchema(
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
