import { dump, load } from 'js-yaml';

/** One YAML document that a person wrote. Throws with line and column where it is none. */
export function parseYaml(text: string, limits?: { readonly maxAliases: number }): unknown {
  return load(text, limits);
}

/** An object as YAML for people, in the way of `kubectl get -o yaml`. */
export function formatYaml(value: object): string {
  return dump(value, { noRefs: true, lineWidth: -1 });
}
