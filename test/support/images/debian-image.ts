import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir, readFile } from 'node:fs/promises';
import path from 'node:path';
import { findPackageSource } from '../../../scripts/lab/debian-tree.ts';
import { runMuster } from '../clients/run-muster.ts';

const root = path.join(import.meta.dirname, '..', '..', '..');

/** The file that `muster image build debian/12` makes: built once, and again when the builder changes. */
export function provideDebianImage(packages: readonly string[] = []): Promise<string> {
  return provide(
    'tar.gz',
    packages.map((name) => `--package=${name}`),
  );
}

/** The same with `--vm`. */
export function provideDebianMachine(): Promise<string> {
  return provide('qcow2', ['--vm']);
}

async function provide(ending: string, options: readonly string[]): Promise<string> {
  const hash = createHash('sha256').update(options.join());
  for (const name of ['build-debian.ts', 'debian-machine.ts'])
    hash.update(await readFile(path.join(root, 'src/cli/images', name)));
  const file = path.join(root, 'build', 'images', `debian-${hash.digest('hex').slice(0, 12)}.${ending}`);
  if (existsSync(file)) return file;
  await mkdir(path.dirname(file), { recursive: true });
  const flags = [`--mirror=${await findPackageSource()}`, ...options];
  await runMuster({ kubectlEnv: process.env }, ['image', 'build', 'debian/12', file, ...flags], {
    timeoutMs: 30 * 60_000,
  });
  return file;
}
