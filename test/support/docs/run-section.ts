import assert from 'node:assert/strict';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';

import { parsePage } from './parse-page.ts';
import { runPage, type Terminal } from './run-page.ts';

const root = path.join(import.meta.dirname, '../../..');

/**
 * For a page whose sections need different worlds: the commands below one heading. `muster` are the words that run it; what
 * it says on the way is in `muster.log` at once, and is the answer.
 */
export async function runSection(
  file: string,
  heading: string,
  muster: readonly string[],
  terminal: Terminal,
): Promise<string> {
  const text = await readFile(path.join(root, file), 'utf8');
  const lines = text.split('\n');
  const first = lines.indexOf(`## ${heading}`) + 1;
  const next = lines.findIndex((line, index) => index >= first && line.startsWith('## '));
  const page = parsePage(file, text);
  const steps = page.steps.filter(({ line }) => line > first && (next < 0 || line <= next));
  assert(first > 0 && steps.length > 0, `${file} has no commands below "${heading}"`);
  const bin = path.join(terminal.directory, 'bin');
  const log = path.join(terminal.directory, 'muster.log');
  await mkdir(bin, { recursive: true });
  const script = `#!/bin/bash\nexec ${muster.map((word) => `'${word}'`).join(' ')} "$@" 2> >(tee -a '${log}' >&2)\n`;
  await writeFile(path.join(bin, 'muster'), script, { mode: 0o755 });
  const env = { ...terminal.env, PATH: `${bin}:${terminal.env['PATH'] ?? ''}` };
  await runPage({ ...page, steps }, { ...terminal, env });
  return readFile(log, 'utf8');
}
