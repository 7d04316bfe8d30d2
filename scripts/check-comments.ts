// Fails if a comment names an identifier that no longer exists. Write another program's name without code font.
import { globSync, readFileSync } from 'node:fs';
import path from 'node:path';

import { findUnknownNames, type SourceFile } from './check/find-unknown-names.ts';
import { root } from './root.ts';

function readFiles(patterns: string[], exclude: string[] = []): readonly SourceFile[] {
  return globSync(patterns, { cwd: root, exclude }).map((file) => ({
    path: file,
    text: readFileSync(path.join(root, file), 'utf8'),
  }));
}

const unknown = findUnknownNames(
  readFiles(
    ['{src,web,scripts,bench,test}/**/*.{ts,tsx}', 'native/**/*.{c,h}'],
    ['**/generated/**', 'test/fixtures/**'],
  ),
  readFiles(['src/api/generated/*.ts', 'packaging/**/*.service']),
);
for (const { path: file, line, name } of unknown) console.log(`${file}:${line}: nothing is named ${name}`);
process.exitCode = unknown.length === 0 ? 0 : 1;
