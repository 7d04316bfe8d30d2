import { dump, load } from 'js-yaml';

/** Parses one user-written YAML document. Throws with the line and column if it is invalid. */
export function parseYaml(text: string, limits?: { readonly maxAliases: number }): unknown {
  return load(text, limits);
}

/** Formats an object as readable YAML, like `kubectl get -o yaml`. */
export function formatYaml(value: object): string {
  return dump(value, { noRefs: true, lineWidth: -1 });
}
