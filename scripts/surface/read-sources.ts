import { readdir, readFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import ts from 'typescript';

export type Table = readonly [subject: string, columns: readonly Column[]];

interface Column {
  readonly title: string;
  readonly isWide: boolean;
}

const reasonDirectories = [
  'api',
  'backup',
  'controllers',
  'daemon',
  'hostagent',
  'manifests',
  'membership',
  'reconcilers',
  'restore',
];

/**
 * Reasons have no central list. This finds the CamelCase strings that are assigned or passed to something called
 * "reason", and keeps each known reason that is still a string in the sources, so that refactoring is no removal.
 */
export async function readReasons(root: string, known: readonly string[]): Promise<readonly string[]> {
  const files = (await Promise.all(reasonDirectories.map((name) => readSources(root, name)))).flat();
  const strings = new Set(files.flatMap(({ text }) => text.match(/'[A-Z]\w+'/g) ?? []));
  const found = files.filter(({ text }) => /reason/i.test(text)).flatMap((file) => findReasons(parse(file)));
  return [...new Set([...found, ...known.filter((reason) => strings.has(`'${reason}'`))])].toSorted();
}

/** The tables of the commands: arrays of objects with a title, and the headers given to `formatTable`. */
export async function readTables(root: string): Promise<readonly Table[]> {
  const files = (await Promise.all(['cli', 'daemon'].map((name) => readSources(root, name)))).flat();
  return files
    .filter(({ text }) => /title: '|formatTable\(/.test(text))
    .flatMap((file) =>
      parse(file)
        .filter((node) => ts.isArrayLiteralExpression(node))
        .map(({ elements }) => elements.flatMap(readColumn))
        .filter((columns) => columns.length > 1)
        .map((columns, index): Table => [`${file.name} #${index + 1}`, columns]),
    );
}

interface Source {
  readonly name: string;
  readonly text: string;
}

async function readSources(root: string, directory: string): Promise<readonly Source[]> {
  const names = await readdir(join(root, 'src', directory), { recursive: true });
  const sources: Source[] = [];
  for (const name of names.filter((one) => one.endsWith('.ts') && !one.startsWith('generated')).toSorted()) {
    const text = await readFile(join(root, 'src', directory, name), 'utf8');
    sources.push({ name: join(directory, name), text });
  }
  return sources;
}

/** Returns every node of the file. */
function parse({ name, text }: Source): readonly ts.Node[] {
  return flatten(ts.createSourceFile(basename(name), text, ts.ScriptTarget.Latest, true));
}

function flatten(node: ts.Node, nodes: ts.Node[] = []): readonly ts.Node[] {
  nodes.push(node);
  node.forEachChild((child) => {
    flatten(child, nodes);
  });
  return nodes;
}

function findReasons(nodes: readonly ts.Node[]): readonly string[] {
  const isReason = (name: ts.Node): boolean => /reasons?$/i.test(name.getText());
  const positions = new Map(
    nodes
      .filter((node) => ts.isParameter(node))
      .filter(({ name }) => isReason(name))
      .map((parameter) => {
        const { parent } = parameter;
        const name = ts.getNameOfDeclaration(parent)?.getText();
        return [name, parent.parameters.indexOf(parameter)] as const;
      }),
  );
  const values = nodes.flatMap((node): readonly ts.Node[] => {
    if (ts.isCallExpression(node))
      return node.arguments.filter((_, index) => index === positions.get(node.expression.getText()));
    const isNamed =
      ts.isPropertyAssignment(node) || ts.isVariableDeclaration(node) || ts.isTypeAliasDeclaration(node);
    return isNamed && isReason(node.name) ? [node] : [];
  });
  return values
    .flatMap((node) => flatten(node))
    .filter((node) => ts.isStringLiteral(node))
    .filter((node) => !isConditionType(node))
    .map(({ text }) => text)
    .filter((text) => /^[A-Z][A-Za-z0-9]+$/.test(text));
}

function isConditionType({ parent }: ts.StringLiteral): boolean {
  return ts.isCallExpression(parent) && parent.expression.getText() === 'findCondition';
}

function readColumn(element: ts.Expression): readonly Column[] {
  if (ts.isStringLiteral(element)) {
    const isHeader = /^[A-Z][A-Z0-9 %/-]+$/.test(element.text);
    return isHeader ? [{ title: element.text, isWide: false }] : [];
  }
  if (!ts.isObjectLiteralExpression(element)) return [];
  const properties = element.properties.filter((one) => ts.isPropertyAssignment(one));
  const find = (key: string) => properties.find(({ name }) => name.getText() === key)?.initializer;
  const title = find('title');
  if (title === undefined || !ts.isStringLiteral(title)) return [];
  return [{ title: title.text, isWide: find('isWide')?.getText() === 'true' }];
}
