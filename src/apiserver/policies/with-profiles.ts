import { instanceProfiles } from '../../api/defaults.ts';
import type { Instance } from '../../api/generated/instance.ts';
import type { Profile } from '../../api/generated/profile.ts';
import { profiles } from '../../api/generated/resources.ts';
import { expandSpec } from '../../api/instance/expand-spec.ts';
import type { JsonObject } from '../../base/json-object.ts';
import type { StoreView } from '../admission/store-view.ts';

/** Returns the instance as policies see it. A missing profile counts as empty, and is checked when it is created. */
export function withProfiles(object: JsonObject, view: StoreView, namespace: string): JsonObject {
  let spec: object | undefined;
  return {
    ...object,
    // Few policies read the spec of the old object.
    get spec() {
      return (spec ??= expand(object, view, namespace));
    },
  };
}

function expand(object: JsonObject, view: StoreView, namespace: string): object | undefined {
  const stored = object as unknown as Instance; // validated before admission
  const instance = { ...stored, metadata: { ...stored.metadata, namespace } };
  const known = instanceProfiles(instance.spec).map((name): Profile => {
    const { apiVersion, kind } = profiles;
    const { spec = {} } = view.get(profiles, { namespace, name }) ?? {};
    return { apiVersion, kind, metadata: { namespace, name }, spec };
  });
  return expandSpec(instance, known);
}
