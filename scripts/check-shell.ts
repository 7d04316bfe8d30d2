// Runs ShellCheck on the shell files of the repository, and on the scripts inside the TypeScript sources.
import { globSync, mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';

import { tryCommand } from './lab/run-command.ts';
import { root } from './root.ts';
import { extractScripts } from './shell/extract-scripts.ts';

/** Each script is saved here under its source file and line, which ShellCheck's findings then name. */
const extractedDirectory = 'build/shell';

const excluded = [
  'SC1090', // a sourced file is only known at run time
  'SC2034', // an interpolated part may use the variable
  'SC3013', // dash and BusyBox have -ef and -nt
];

function saveEmbeddedScripts(source: string): readonly string[] {
  const content = readFileSync(source, 'utf8');
  if (!/'(?:ba)?sh'|#!\/bin\/sh|script =/i.test(content)) return [];
  return extractScripts(content).map(({ line, shell, text }, index) => {
    const file = `${extractedDirectory}/${source}-line-${line}.${index}`;
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, text.startsWith('#!') ? text : `#!/bin/${shell}\n${text}\n`);
    return file;
  });
}

function isShellFile(file: string): boolean {
  return statSync(file).isFile() && /^#!\/bin\/(?:ba)?sh/.test(readFileSync(file, 'utf8'));
}

process.chdir(root);
rmSync(extractedDirectory, { recursive: true, force: true });
const files = [
  ...globSync(['.ci/*', '{examples,packaging,scripts}/**']).filter(isShellFile),
  ...globSync('src/**/*.ts').flatMap(saveEmbeddedScripts),
];
const { code, stdout, stderr } = await tryCommand(
  'shellcheck',
  ['--severity=warning', '--format=gcc', `--exclude=${excluded.join(',')}`, ...files],
  { timeoutMs: 600_000 },
);
console.log(`${stdout}${stderr}checked ${files.length} scripts`);
process.exitCode = code === 0 ? 0 : 1;
