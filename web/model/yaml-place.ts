// Locates fields in YAML by indentation alone, because the text rarely parses while the user is typing.
import type { Path } from './changes.ts';

interface Step {
  readonly indent: number;
  readonly key: string;
}

/** Returns for each line the path of its key or, without one, the path of the parent that a key there would have. */
export function listLinePaths(lines: readonly string[]): readonly Path[] {
  let open: Step[] = [];
  return lines.map((line) => {
    const [, spaces = '', dash, key] = /^( *)(- +)?(?:["']?([\w./-]+)["']?:(?= |$))?/.exec(line) ?? [];
    let steps = line.startsWith('---') ? [] : open;
    if (dash !== undefined) {
      // A dash may have the same indentation as its key, so it counts as half a level deeper.
      const indent = spaces.length + 0.5;
      const index = Number(steps.find((step) => step.indent === indent)?.key ?? -1) + 1;
      steps = [...steps.filter((step) => step.indent < indent), { indent, key: `${index}` }];
    }
    const indent = spaces.length + (dash?.length ?? 0);
    steps = [
      ...steps.filter((step) => step.indent < indent),
      ...(key === undefined ? [] : [{ indent, key }]),
    ];
    if (line.trim() !== '' && !line.trimStart().startsWith('#')) open = steps;
    return steps.map((step) => step.key);
  });
}

/** Returns the index of the field's line, or of its nearest existing ancestor. */
export function findLine(paths: readonly Path[], field: Path): number {
  for (let length = field.length; length > 0; length -= 1) {
    const wanted = field.slice(0, length);
    const index = paths.findIndex((path) => wanted.every((key, at) => path[at] === key));
    if (index >= 0) return index;
  }
  return 0;
}
