import type { KubernetesObject } from '../../../src/api/meta.ts';
import type { ObjectName } from '../../../src/api/resource.ts';
import type { ClusterApi } from '../../../src/runtime/cluster-api.ts';

/** A cluster that answers with these objects, also such as no API would take, and notes what it is asked to write. */
export function answerWith(objects: readonly KubernetesObject[], deeds: string[] = []): ClusterApi {
  const list = (kind: string) => objects.filter((one) => one.kind === kind);
  return {
    get: ({ kind }: KubernetesObject, { name }: ObjectName) =>
      Promise.resolve(list(kind).find((one) => one.metadata.name === name)),
    list: ({ kind }: KubernetesObject) => ({ items: list(kind) }),
    create(_resource: object, one: KubernetesObject) {
      deeds.push(`create ${one.metadata.name}`);
      return one;
    },
    mergePatch: (_resource: object, { name }: ObjectName, { spec }: { readonly spec?: object }) =>
      deeds.push(`patch ${name} ${JSON.stringify(spec)}`),
    delete: (_resource: object, { name }: ObjectName) => deeds.push(`delete ${name}`),
  } as unknown as ClusterApi; // all that Transfers ask
}
