import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { musterProgram } from '../../../scripts/lab/musterd-program.ts';
import { tryCommand, type CommandResult } from '../../../scripts/lab/run-command.ts';
import type { TestTls } from '../apiserver/api-server.ts';
import { writeKubeconfig } from './run-kubectl.ts';

/** Runs one line of `muster`, whose words have no blanks. */
export type Muster = (line: string) => Promise<CommandResult>;

export function musterAs(directory: string, url: string, tls: TestTls): Muster {
  const kubeconfig = writeKubeconfig(mkdtempSync(join(directory, 'login-')), url, tls);
  const [program, ...first] = musterProgram();
  return (line) => tryCommand(program, [...first, '--kubeconfig', kubeconfig, ...line.split(' ')]);
}

/** The rows of a table without its head, their cells joined by " | ". */
export function readRows({ stdout }: CommandResult): readonly string[] {
  return stdout
    .trimEnd()
    .split('\n')
    .slice(1)
    .map((line) => line.split(/ {2,}/).join(' | '));
}
