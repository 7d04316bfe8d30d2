export interface SourceFile {
  readonly path: string;
  readonly text: string;
}

export interface UnknownName {
  readonly path: string;
  readonly line: number;
  readonly name: string;
}

const commentStart = /^\s*(\/\/|\/\*|\* |\*\/)|\s\/\/ |[\s{]\/\* /;
/** Code font around a name or a chain of names, such as a call. Commands, paths and expressions have other characters. */
const quotedNames = /`([A-Za-z_]\w*(?:\.[A-Za-z_]\w*)*)(?:\([^`]*\))?`/g;
/** Lower-case words and names in capitals are mostly those of other programs. */
const identifierStyle = /^[a-z]+[A-Z]|^[A-Z][a-z]/;
const typeStyle = /^[A-Z][a-z]/;

/**
 * Returns the names that comments of `checked` files put in code font, and that no code has. A type and its field must be
 * in one file, because a common word exists somewhere.
 */
export function findUnknownNames(
  checked: readonly SourceFile[],
  others: readonly SourceFile[],
): readonly UnknownName[] {
  const vocabularies = others.map(({ text }) => listWords(text.replaceAll(/\/\*.*?\*\//gs, '')));
  const named: UnknownName[] = [];
  for (const { path, text } of checked) {
    const code = text.split('\n').map((content, index) => {
      const start = commentStart.exec(content)?.index ?? content.length;
      for (const [, name = ''] of content.slice(start).matchAll(quotedNames))
        named.push({ path, line: index + 1, name });
      return content.slice(0, start);
    });
    vocabularies.push(listWords(code.join('\n')));
  }
  return named.filter(({ name }) => {
    const parts = name.split('.');
    const exists = (words: readonly string[]): boolean =>
      vocabularies.some((known) => words.every((word) => known.has(word)));
    if (typeStyle.test(name) && parts.length > 1) return !exists(parts);
    return parts.some((part) => identifierStyle.test(part) && !exists([part]));
  });
}

function listWords(code: string): ReadonlySet<string> {
  return new Set(code.match(/\w+/g));
}
