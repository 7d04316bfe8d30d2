import ts from 'typescript';

/** The first interface of each shape, by that shape. Later kinds import from earlier ones, so there is no cycle. */
export type KnownTypes = Map<string, { readonly name: string; readonly fileName: string }>;

/**
 * A CRD cannot refer to another schema, so a Profile repeats the devices of an Instance, and many kinds the label selector.
 * Replaces each interface that repeats a known one, descriptions included, by an alias. Returns the new text and its imports.
 */
export function shareTypes(
  types: string,
  fileName: string,
  known: KnownTypes,
): { readonly text: string; readonly imports: readonly string[] } {
  const source = ts.createSourceFile(fileName, types, ts.ScriptTarget.Latest, true);
  const interfaces = new Map(
    source.statements.filter(ts.isInterfaceDeclaration).map((one) => [one.name.text, one]),
  );
  const shapeOf = (declaration: ts.InterfaceDeclaration): string =>
    declaration.members
      .map((member) => member.getFullText())
      .join('')
      .replaceAll(/(?<=: )[A-Z]\w+/g, (name) => {
        const nested = interfaces.get(name);
        return nested === undefined || nested.pos <= declaration.pos ? name : `{${shapeOf(nested)}}`;
      });
  const aliases = new Map<string, { readonly name: string; readonly fileName: string }>();
  const own = source.statements
    .flatMap((statement) => {
      if (!ts.isInterfaceDeclaration(statement)) return statement.getFullText();
      const name = statement.name.text;
      const shape = shapeOf(statement);
      const first = known.get(shape);
      if (first === undefined) known.set(shape, { name, fileName });
      else aliases.set(name, first);
      return first === undefined ? statement.getFullText() : [];
    })
    .join('');
  // What is nested in a repeated type needs no name of its own.
  const used = [...aliases].filter(([name]) => new RegExp(`\\b${name}\\b`).test(own));
  const imports = [...Map.groupBy(new Set(used.map(([, first]) => first)), (first) => first.fileName)]
    .filter(([file]) => file !== fileName)
    .map(
      ([file, firsts]) => `import type { ${firsts.map(({ name }) => name).join(', ')} } from './${file}';\n`,
    );
  return {
    text: own + used.map(([name, first]) => `\nexport type ${name} = ${first.name};`).join(''),
    imports,
  };
}
