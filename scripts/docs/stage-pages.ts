import {
  cpSync,
  existsSync,
  globSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import path from 'node:path';

/**
 * Copies `docs/` for MkDocs, which knows nothing outside its directory. What pages link to there comes along below `repository/`,
 * and a directory that is linked to gets a page that lists it. Answers the links that lead to nothing.
 */
export function stagePages(root: string, target: string): readonly string[] {
  const dead: string[] = [];
  // It grows while it is walked.
  const wanted = new Set(globSync('docs/**/*.*', { cwd: root }));
  for (const source of wanted) {
    const place = placeOf(root, source);
    const file = path.join(target, place);
    mkdirSync(path.dirname(file), { recursive: true });
    if (!place.endsWith('.md')) {
      cpSync(path.join(root, source), file);
      continue;
    }
    const isDirectory = !source.endsWith('.md');
    const text = isDirectory
      ? describeDirectory(root, source)
      : readFileSync(path.join(root, source), 'utf8');
    const relink = (whole: string, link: string): string => {
      const linked = path.join(isDirectory ? source : path.dirname(source), link).replace(/\/$/, '');
      if (linked.startsWith('..') || !existsSync(path.join(root, linked))) {
        dead.push(`${source}: there is no ${link}`);
        return whole;
      }
      wanted.add(linked);
      return `](${path.relative(path.dirname(place), placeOf(root, linked))}`;
    };
    writeFileSync(file, adaptDialect(text).replaceAll(/(?<!\\)\]\((?!\w+:|#)([^)#]+)/g, relink));
  }
  return dead;
}

function placeOf(root: string, source: string): string {
  const isInside = source.startsWith('docs/');
  const place = isInside ? path.relative('docs', source) : path.join('repository', source);
  if (statSync(path.join(root, source)).isDirectory()) return path.join(place, 'index.md');
  // As text a browser shows it, and does not save it.
  return isInside || source.endsWith('.md') ? place : `${place}.txt`;
}

function describeDirectory(root: string, directory: string): string {
  const items = readdirSync(path.join(root, directory), { withFileTypes: true })
    .filter((entry) => entry.isFile() && !/^\.|\.(?:svg|png)$/.test(entry.name))
    .map(({ name }) => {
      const title = name.endsWith('.md')
        ? /^# (.+)/.exec(readFileSync(path.join(root, directory, name), 'utf8'))
        : null;
      return `- [${title?.[1] ?? name}](${name})`;
    });
  return `# ${directory}\n\n${items.join('\n')}\n`;
}

/** The marks for tests go. And in code within a table, Python's Markdown would show the backslash before a bar. */
function adaptDialect(text: string): string {
  return text
    .replaceAll(/^<!--[^]*?-->$/gm, '')
    .replaceAll(/^\|.*/gm, (row) => row.replaceAll(/(?<!\\)`[^`]+`/g, (code) => code.replaceAll('\\|', '|')));
}
