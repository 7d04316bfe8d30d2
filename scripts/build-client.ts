// Compiles the package's export, src/client, with its type declarations into build/client.
import { rm } from 'node:fs/promises';
import path from 'node:path';

import ts from 'typescript';

import { root } from './root.ts';

const outDir = path.join(root, 'build', 'client');
await rm(outDir, { recursive: true, force: true });
const program = ts.createProgram([path.join(root, 'src', 'client', 'index.ts')], {
  outDir,
  rootDir: path.join(root, 'src'),
  declaration: true,
  strict: true,
  skipLibCheck: true,
  module: ts.ModuleKind.NodeNext,
  target: ts.ScriptTarget.ES2023,
  types: ['node'],
  rewriteRelativeImportExtensions: true,
  // `npm run check` checks the types.
  noCheck: true,
});
const { diagnostics } = program.emit();
for (const { messageText } of diagnostics) console.error(ts.flattenDiagnosticMessageText(messageText, '\n'));
if (diagnostics.length > 0) process.exitCode = 1;
else console.log('build: compiled the client');
