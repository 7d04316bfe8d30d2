// Where things stand in YAML, by indentation alone: while somebody types, the text rarely parses.
import type { Path } from './changes.ts';

interface Step {
  readonly indent: number;
  readonly key: string;
}

/** For each line the path of the key that it has, or else of what a key there would belong to. */
export function listLinePaths(lines: readonly string[]): readonly Path[] {
  let open: Step[] = [];
  return lines.map((line) => {
    const [, spaces = '', dash, key] = /^( *)(- +)?(?:["']?([\w./-]+)["']?:(?= |$))?/.exec(line) ?? [];
    let steps = line.startsWith('---') ? [] : open;
    if (dash !== undefined) {
      // A dash may stand right below its key, so it counts as half a step further in.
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

/** The index of the line of this field, or of the nearest one that it would lie in. */
export function findLine(paths: readonly Path[], field: Path): number {
  for (let length = field.length; length > 0; length -= 1) {
    const wanted = field.slice(0, length);
    const index = paths.findIndex((path) => wanted.every((key, at) => path[at] === key));
    if (index >= 0) return index;
  }
  return 0;
}
