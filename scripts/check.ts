import { readdir } from 'node:fs/promises';
import path from 'node:path';

import { tryCommand } from './lab/run-command.ts';
import { root } from './root.ts';

const bin = (name: string) => path.join(root, 'node_modules', '.bin', name);
// Two packages have a `tsc`: this is the native one.
const tsc = path.join(root, 'node_modules', '@typescript', 'native', 'bin', 'tsc');

interface Check {
  readonly name: string;
  readonly command: readonly [string, ...string[]];
  readonly verify?: (stdout: string) => Promise<string | undefined>;
}

const checks: readonly Check[] = [
  { name: 'types', command: [tsc, '--project', 'tsconfig.source.json'] },
  { name: 'types of the web page', command: [tsc, '--project', 'web'] },
  { name: 'generated files', command: [process.execPath, 'scripts/generate.ts', '--check'] },
  { name: 'lint', command: [bin('oxlint'), '--quiet', '--format', 'unix'] },
  {
    name: 'import rules',
    command: [
      bin('depcruise'),
      'src',
      'web',
      '--config',
      '.dependency-cruiser.js',
      '--output-type',
      'err-long',
    ],
    verify: verifyCruised,
  },
  { name: 'shell scripts', command: [process.execPath, 'scripts/check-shell.ts'] },
  { name: 'names in comments', command: [process.execPath, 'scripts/check-comments.ts'] },
  { name: 'unused code', command: [bin('knip')] },
  { name: 'format', command: [bin('prettier'), '--check', '--cache', '--log-level', 'warn', '.'] },
];

/** A cruiser that does not understand the compiler sees few modules and reports success: count them. */
async function verifyCruised(stdout: string): Promise<string | undefined> {
  const cruised = Number(/\((\d+) modules/.exec(stdout)?.[1] ?? 0);
  const files = (await readdir(path.join(root, 'src'), { recursive: true })).filter((file) =>
    file.endsWith('.ts'),
  );
  return cruised >= files.length
    ? undefined
    : `only ${cruised} modules of ${files.length} files were looked at`;
}

async function runCheck({ name, command, verify }: Check): Promise<boolean> {
  const started = performance.now();
  const [program, ...args] = command;
  const result = await tryCommand(program, args, { timeoutMs: 1_200_000 });
  const problem =
    result.code === 0 ? await verify?.(result.stdout) : `${result.stdout}${result.stderr}`.trim();
  const seconds = ((performance.now() - started) / 1000).toFixed(1);
  console.log(`${problem === undefined ? 'ok    ' : 'FAILED'} ${name} (${seconds} s)`);
  if (problem !== undefined) console.log(problem);
  return problem === undefined;
}

const results = await Promise.all(checks.map(runCheck));
const failed = results.filter((passed) => !passed).length;
console.log(failed === 0 ? 'check: all passed' : `check: ${failed} failed`);
process.exitCode = failed === 0 ? 0 : 1;
