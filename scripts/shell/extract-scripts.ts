import ts from 'typescript';

export interface EmbeddedScript {
  readonly line: number;
  /** The program with its flags, such as `sh -e`. */
  readonly shell: string;
  readonly text: string;
}

/** Stands for a value that is only known at run time. */
const placeholder = 'VALUE';

/**
 * Finds the shell scripts in a TypeScript file: text after a shell's `-c`, text with a shebang, and constants whose
 * name ends in "script". Scripts that are joined from a list of lines are not found.
 */
export function extractScripts(source: string): readonly EmbeddedScript[] {
  const file = ts.createSourceFile('source.ts', source, ts.ScriptTarget.Latest, true);
  const shells = new Map<ts.Node, string>();
  const visit = (node: ts.Node): void => {
    const shell = findShell(node);
    const literal = shell === undefined ? undefined : resolveLiteral(node);
    if (shell !== undefined && literal !== undefined && (shells.get(literal) ?? 'sh') === 'sh')
      shells.set(literal, shell);
    ts.forEachChild(node, visit);
  };
  visit(file);
  return [...shells].map(([literal, shell]) => ({
    line: file.getLineAndCharacterOfPosition(literal.getStart()).line + 1,
    shell,
    text: expand(literal),
  }));
}

/** Returns the shell that runs this expression, or undefined if it is no script. */
function findShell(node: ts.Node): string | undefined {
  if (ts.isSourceFile(node)) return undefined;
  const { parent } = node;
  if (ts.isVariableDeclaration(parent) && parent.initializer === node)
    return /script$/i.test(parent.name.getText()) || expand(node).startsWith('#!/bin/sh') ? 'sh' : undefined;
  if (ts.isReturnStatement(parent)) return expand(node).startsWith('#!/bin/sh') ? 'sh' : undefined;
  const words = listWords(parent);
  const flag = words[words.indexOf(node) - 1]?.getText();
  if (flag !== "'-c'" && flag !== "'-ec'") return undefined;
  // The program is in the same list, or beside it in a call or an object.
  const command = ts.isPropertyAssignment(parent.parent) ? parent.parent.parent : parent.parent;
  const shell = /'((?:ba)?sh)'/.exec(`${parent.getText()} ${command.getText()}`)?.[1];
  return shell !== undefined && flag === "'-ec'" ? `${shell} -e` : shell;
}

function listWords(node: ts.Node): readonly ts.Node[] {
  if (ts.isArrayLiteralExpression(node)) return node.elements;
  return ts.isCallExpression(node) ? node.arguments : [];
}

function resolveLiteral(node: ts.Node): ts.Node | undefined {
  if (ts.isStringLiteralLike(node) || ts.isNumericLiteral(node) || ts.isTemplateExpression(node)) return node;
  if (ts.isTaggedTemplateExpression(node)) return node.template;
  const value = ts.isIdentifier(node) ? findConstant(node.text, node) : undefined;
  return value && resolveLiteral(value);
}

function findConstant(name: string, scope: ts.Node): ts.Node | undefined {
  const statements = ts.isBlock(scope) || ts.isSourceFile(scope) ? scope.statements : [];
  const declaration = statements
    .flatMap((statement) => (ts.isVariableStatement(statement) ? statement.declarationList.declarations : []))
    .find((one) => one.name.getText() === name);
  return declaration !== undefined || ts.isSourceFile(scope)
    ? declaration?.initializer
    : findConstant(name, scope.parent);
}

function expand(node: ts.Node): string {
  const literal = resolveLiteral(node);
  if (literal === undefined) return placeholder;
  const isRaw = ts.isTaggedTemplateExpression(literal.parent);
  const read = (part: { readonly text: string; readonly rawText?: string }): string =>
    isRaw ? (part.rawText ?? part.text) : part.text;
  if (ts.isLiteralExpression(literal)) return read(literal);
  if (!ts.isTemplateExpression(literal)) return placeholder;
  const spans = literal.templateSpans.map((span) => expand(span.expression) + read(span.literal));
  return read(literal.head) + spans.join('');
}
