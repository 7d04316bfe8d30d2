// What is for people: manuals, completion, licences and changes.
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { gzipSync } from 'node:zlib';

import { buildProgram as buildMuster } from '../../src/cli/program/build-program.ts';
import { completionScripts } from '../../src/cli/program/completion-commands.ts';
import { buildProgram as buildMusterd } from '../../src/daemon/build-program.ts';
import { root } from '../root.ts';
import { formatManuals } from './format-manual.ts';

export interface Edition {
  readonly name: string;
  readonly version: string;
  readonly suite: string;
  readonly maintainer: string;
  readonly date: Date;
}

export async function stageHelp(stage: string, version: string): Promise<void> {
  for (const program of [buildMuster(), buildMusterd()])
    for (const [name, text] of formatManuals(program, version)) await put(stage, `man/man1/${name}.gz`, text);
  await put(stage, 'bash-completion/completions/muster', completionScripts.bash);
  await put(stage, 'zsh/vendor-completions/_muster', completionScripts.zsh);
  await put(stage, 'fish/vendor_completions.d/muster.fish', completionScripts.fish);
}

export async function stageNotices(stage: string, edition: Edition, copyright: string): Promise<void> {
  const { name, version, suite, maintainer, date } = edition;
  const signature = ` -- ${maintainer}  ${date.toUTCString().replace('GMT', '+0000')}`;
  const entry = `${name} (${version}) ${suite}; urgency=medium\n\n  * What has changed is in NEWS.gz.\n\n${signature}\n`;
  await put(stage, `doc/${name}/copyright`, copyright);
  await put(stage, `doc/${name}/changelog.gz`, entry);
  await put(stage, `doc/${name}/NEWS.gz`, await readFile(path.join(root, 'CHANGELOG.md'), 'utf8'));
}

async function put(stage: string, name: string, text: string): Promise<void> {
  const file = path.join(stage, 'usr/share', name);
  await mkdir(path.dirname(file), { recursive: true });
  await writeFile(file, name.endsWith('.gz') ? gzipSync(text, { level: 9 }) : text);
}
