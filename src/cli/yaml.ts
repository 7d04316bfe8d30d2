import { loadYaml, dumpYaml } from '@kubernetes/client-node';

/** One YAML document that a person wrote. Throws with line and column where it is none. */
export function parseYaml(text: string, limits?: { readonly maxAliases: number }): unknown {
  return loadYaml<unknown>(text, limits);
}

/** An object as YAML for people, in the way of `kubectl get -o yaml`. */
export function formatYaml(value: object): string {
  return dumpYaml(value, { noRefs: true, lineWidth: -1 });
}
