import { readdirSync } from 'node:fs';
import path from 'node:path';

import ts from 'typescript';

const source = path.join(import.meta.dirname, '../../src');
// What acts on objects. Who only shows a setting, or carries it elsewhere, does not make it work.
const directories = ['api', 'apiserver', 'controllers', 'daemon', 'hostagent', 'manifests', 'reconcilers'];
const generated = path.join(source, 'api/generated');
/** Answers settings under the names that they have in the spec: who reads them there reads the spec. */
const defaults = path.join(source, 'api/defaults.ts');

/**
 * Of each setting of our kinds, named as `Network.spec.members.parent`, whether code in `src/` reads it. Asks the
 * TypeScript compiler who reads which property of the generated types: by names alone, every `name` would be one.
 */
export function findSettingsRead(): ReadonlyMap<string, boolean> {
  const program = createProgram();
  const checker = program.getTypeChecker();
  const isGenerated = ({ fileName }: ts.SourceFile): boolean => fileName.startsWith(generated);
  const settings = program
    .getSourceFiles()
    .filter(isGenerated)
    .flatMap((file) => listSettings(file, checker));
  const names = new Set(settings.map(({ setting }) => setting.name));

  const read = new Set<ts.Node>();
  const readByDefaults = new Map<ts.Node, ts.Node | undefined>();
  for (const file of program.getSourceFiles().filter((one) => !isGenerated(one))) {
    forEachRead(file, (holder, name) => {
      if (!names.has(name)) return;
      const type = checker.getNonNullableType(checker.getTypeAtLocation(holder));
      for (const declaration of type.getProperty(name)?.declarations ?? []) {
        if (file.fileName !== defaults) read.add(declaration);
        else readByDefaults.set(declaration, ts.findAncestor(holder, ts.isFunctionDeclaration));
      }
    });
  }
  const isRead = (declaration: ts.Node, name: string): boolean => {
    if (read.has(declaration)) return true;
    const reader = readByDefaults.get(declaration);
    if (reader === undefined) return false;
    const answers = listAssignments(reader).filter((assignment) => assignment.name.getText() === name);
    // One without a name is what the function answers as a whole.
    return answers.length === 0 || answers.some((answer) => read.has(answer));
  };
  return new Map(
    settings.map(({ name, setting }) => [
      name,
      setting.declarations?.some((declaration) => isRead(declaration, setting.name)) === true,
    ]),
  );
}

/** `a.b` and `const { b } = a`. */
function forEachRead(node: ts.Node, found: (holder: ts.Node, name: string) => void): void {
  if (ts.isPropertyAccessExpression(node)) found(node.expression, node.name.text);
  if (ts.isBindingElement(node) && ts.isObjectBindingPattern(node.parent)) {
    const name = node.propertyName ?? node.name;
    if (ts.isIdentifier(name)) found(node.parent, name.text);
  }
  ts.forEachChild(node, (child) => {
    forEachRead(child, found);
  });
}

type Assignment = ts.PropertyAssignment | ts.ShorthandPropertyAssignment;

function listAssignments(node: ts.Node): readonly Assignment[] {
  const below: Assignment[] = [];
  ts.forEachChild(node, (child) => {
    below.push(...listAssignments(child));
  });
  return ts.isPropertyAssignment(node) || ts.isShorthandPropertyAssignment(node) ? [node, ...below] : below;
}

interface Setting {
  readonly name: string;
  readonly setting: ts.Symbol;
}

/** What stands below `spec` of the kinds in a generated file. */
function listSettings(file: ts.SourceFile, checker: ts.TypeChecker): readonly Setting[] {
  const below = (type: ts.Type, name: string): readonly Setting[] => {
    const whole = checker.getNonNullableType(type);
    const items = checker.getIndexTypeOfType(whole, ts.IndexKind.Number) ?? whole.getStringIndexType();
    if (items !== undefined) return (items.flags & ts.TypeFlags.Object) === 0 ? [] : below(items, name);
    if ((whole.flags & ts.TypeFlags.Object) === 0) return [];
    return whole.getProperties().flatMap((setting) => {
      const own = `${name}.${setting.name}`;
      return [{ name: own, setting }, ...below(checker.getTypeOfSymbol(setting), own)];
    });
  };
  return file.statements.filter(ts.isInterfaceDeclaration).flatMap((declaration) => {
    const type = checker.getTypeAtLocation(declaration);
    const spec = type.getProperty('spec');
    return spec === undefined ? [] : below(checker.getTypeOfSymbol(spec), `${declaration.name.text}.spec`);
  });
}

function createProgram(): ts.Program {
  const files = directories.flatMap((directory) =>
    readdirSync(path.join(source, directory), { recursive: true, encoding: 'utf8' })
      .filter((file) => file.endsWith('.ts'))
      .map((file) => path.join(source, directory, file)),
  );
  const options: ts.CompilerOptions = {
    target: ts.ScriptTarget.ES2024,
    module: ts.ModuleKind.NodeNext,
    strict: true,
    types: [],
    allowImportingTsExtensions: true,
  };
  const host = ts.createCompilerHost(options);
  // Packages say nothing about our types, and to read them would be most of the work.
  host.resolveModuleNameLiterals = (names, from) =>
    names.map(({ text }) => ({
      resolvedModule: text.startsWith('.')
        ? { resolvedFileName: path.resolve(path.dirname(from), text), extension: ts.Extension.Ts }
        : undefined,
    }));
  return ts.createProgram(files, options, host);
}
