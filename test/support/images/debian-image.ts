import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir, readFile } from 'node:fs/promises';
import path from 'node:path';
import { findPackageSource } from '../../../scripts/lab/debian-tree.ts';
import { runMuster } from '../clients/run-muster.ts';

const root = path.join(import.meta.dirname, '..', '..', '..');

/** The file that `muster image build debian/RELEASE` creates: built once, and again when the builder changes. */
export function provideDebianImage(packages: readonly string[] = [], release = 12): Promise<string> {
  return provide(
    release,
    'tar.gz',
    packages.map((name) => `--package=${name}`),
  );
}

/** The same with `--vm`. */
export function provideDebianMachine(): Promise<string> {
  return provide(12, 'qcow2', ['--vm']);
}

export function provideDatabaseImage(): Promise<string> {
  return provideDebianImage(['postgresql']);
}

async function provide(release: number, ending: string, options: readonly string[]): Promise<string> {
  const hash = createHash('sha256').update(options.join());
  for (const name of ['build-debian.ts', 'debian-machine.ts'])
    hash.update(await readFile(path.join(root, 'src/cli/image', name)));
  const file = path.join(
    root,
    'build',
    'images',
    `debian-${release}-${hash.digest('hex').slice(0, 12)}.${ending}`,
  );
  if (existsSync(file)) return file;
  await mkdir(path.dirname(file), { recursive: true });
  const flags = [`--mirror=${await findPackageSource()}`, ...options];
  await runMuster({ kubectlEnv: process.env }, ['image', 'build', `debian/${release}`, file, ...flags], {
    timeoutMs: 30 * 60_000,
  });
  return file;
}
