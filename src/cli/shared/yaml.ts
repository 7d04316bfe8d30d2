import { DEFAULT_SCALAR_STYLE_RULES, dump, load, SCALAR_STYLE, type ScalarLayout } from 'js-yaml';
import { readAsKubectl } from '../../documents/scalars.ts';

/** Parses one user-written YAML document. Throws with the line and column if it is invalid. */
export function parseYaml(text: string, limits?: { readonly maxAliases: number }): unknown {
  return load(text, limits);
}

/** Formats an object as readable YAML, like `kubectl get -o yaml`. */
export function formatYaml(value: object): string {
  return dump(value, { noRefs: true, lineWidth: -1 });
}

/** Like `formatYaml`, for a file that kubectl must read back unchanged. */
export function formatManifest(object: object): string {
  const scalarStyleRules = [quoteForKubectl, ...Object.values(DEFAULT_SCALAR_STYLE_RULES)];
  return dump(object, { noRefs: true, lineWidth: -1, scalarStyleRules });
}

/** kubectl reads more texts as numbers than any version of YAML does, such as `0X1B` and `1e1_`. sops reads `2024-1-2` as a date. */
function quoteForKubectl(layout: ScalarLayout): void {
  const { tag, value } = layout.node;
  if (tag.endsWith('str') && (typeof readAsKubectl(value) === 'number' || /^\d{4}-\d\d?-\d/.test(value)))
    layout.style = SCALAR_STYLE.SINGLE_QUOTED;
}
