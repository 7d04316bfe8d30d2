// Runs the host tests and those of muster-dqlite, or the given files, with the C helpers built with ASan and UBSan.
// The helpers are found by their place in the checkout, so the tests run in a copy of it.
import { spawnSync } from 'node:child_process';
import { chmod, mkdir, readdir, readFile, rename, rm, symlink, writeFile } from 'node:fs/promises';
import path from 'node:path';

import { runCommand } from './lab/run-command.ts';
import { root } from './root.ts';

const copy = path.join(root, 'build', 'sanitized');
const reports = path.join(copy, 'reports');
const usualFiles = ['test/host/**/*.test.ts', 'test/integration/consensus/{engine,helper}.test.ts'];
const wanted = process.argv.slice(2);

await copyCheckout();
await compileHelpers();
for (const name of ['muster-disk', 'muster-vm']) await addFallback(name);
// That test lists the symbols that muster-dqlite exports, and the sanitizers' runtime adds its own.
const filter = ['--invert', '--fgrep', 'answers for three functions of libc'];
const mocha = ['node_modules/mocha/bin/mocha.js', '--exit', '--timeout', '120000', ...filter];
const { status } = spawnSync(process.execPath, [...mocha, ...(wanted.length > 0 ? wanted : usualFiles)], {
  cwd: copy,
  stdio: 'inherit',
});
// A helper can fail where no test looks, for example while it cleans up.
const found = await readdir(reports);
for (const name of found) console.error(await readFile(path.join(reports, name), 'utf8'));
console.log(`${found.length} sanitizer reports in ${path.relative(root, reports)}`);
process.exitCode = status === 0 && found.length === 0 ? 0 : 1;

async function copyCheckout(): Promise<void> {
  await rm(copy, { recursive: true, force: true });
  await mkdir(reports, { recursive: true });
  // Some helpers run as a container's root.
  await chmod(reports, 0o1777);
  const sources = (await readdir(root)).filter((name) => !/^(build|node_modules|\.git|\.muster)$/.test(name));
  const built = ['build/app', 'build/bin', 'build/web'];
  await runCommand('env', ['-C', root, 'cp', '-a', '--parents', ...sources, ...built, copy]);
  for (const shared of ['node_modules', 'build/kernels'])
    await symlink(path.join(root, shared), path.join(copy, shared));
}

async function compileHelpers(): Promise<void> {
  // Compiled in, because helpers are started with an empty environment. They leave their memory to their exit.
  const options = JSON.stringify(
    `log_path=${reports}/report:log_exe_name=1:detect_leaks=0:print_stacktrace=1`,
  );
  const defaults = ['asan', 'ubsan'].map(
    (tool) => `const char *__${tool}_default_options(void) { return ${options}; }\n`,
  );
  await writeFile(path.join(copy, 'build', 'options.c'), defaults.join(''));
  const compile = (directory: string, sanitizers: string): Promise<string> => {
    // Without -no-pie, the runtime of clang 14 crashes at random on kernels with 32 bits of address randomization.
    const compiler = `clang -g -O1 -no-pie -fsanitize=${sanitizers} -fno-sanitize-recover=all build/options.c`;
    // ASan cannot be linked statically. The static helpers end with a trap on undefined behavior.
    const trapping = 'STATIC_COMPILER=clang -O1 -fsanitize=undefined -fsanitize-trap=undefined';
    const command = ['-C', copy, trapping, 'sh', 'scripts/compile-helpers', directory, compiler];
    return runCommand('env', command, { timeoutMs: 600_000 });
  };
  await Promise.all([compile('build', 'address,undefined'), compile('build/ubsan', 'undefined')]);
}

/** ASan cannot reserve its shadow memory under `prlimit`. A helper that is started so runs with UBSan alone. */
async function addFallback(name: string): Promise<void> {
  const at = (directory: string): string => path.join(copy, 'build', directory, name);
  await mkdir(path.dirname(at('asan')), { recursive: true });
  await rename(at(''), at('asan'));
  const script = `#!/bin/sh
[ "$(ulimit -v) $(ulimit -d)" = 'unlimited unlimited' ] || exec '${at('ubsan')}' "$@"
exec '${at('asan')}' "$@"
`;
  await writeFile(at(''), script, { mode: 0o755 });
}
