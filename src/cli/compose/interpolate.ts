import type { YamlNode } from '../../documents/node.ts';
import { substitute, type Scope } from './substitute.ts';

/** Substitutes the variables in every value of a Compose file. As in Compose, keys stay as they are. */
export function interpolate(node: YamlNode, scope: Scope, path = ''): YamlNode {
  switch (node.kind) {
    case 'scalar':
      if (!node.text.includes('$')) return node;
      // The result is text, even if it is empty or reads `null`.
      return { ...node, isPlain: false, text: substitute(node.text, scope, { ...node, key: path }) };
    case 'sequence':
      return { ...node, items: node.items.map((item) => interpolate(item, scope, path)) };
    case 'mapping': {
      const entries = [...node.entries].map(([name, entry]) => {
        // Extensions hold anchors, which are interpolated where they are used.
        if (path === '' && name.startsWith('x-')) return [name, entry] as const;
        const value = interpolate(entry.value, scope, path === '' ? name : `${path}.${name}`);
        return [name, { ...entry, value }] as const;
      });
      return { ...node, entries: new Map(entries) };
    }
  }
}
