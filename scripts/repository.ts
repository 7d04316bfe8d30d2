// `npm run repository -- --key KEY`: adds the packages of this version in build/packages/ to a signed repository for apt.
import { globSync } from 'node:fs';
import path from 'node:path';

import { describeError } from '../src/base/describe-error.ts';
import { readVersion } from '../src/base/release-root.ts';
import { packagesDirectory } from './package/target.ts';
import { writeRepository } from './package/write-repository.ts';
import { readFlags } from './read-flags.ts';

const { key, folder: directory } = readFlags({
  key: { type: 'string' },
  folder: { type: 'string', default: 'build/repository' },
});

try {
  if (key === undefined) throw new Error('say with --key which key of gpg signs it');
  const packages = globSync(path.join(packagesDirectory, `*_${readVersion()}~*.deb`));
  if (packages.length === 0)
    throw new Error(`there is no package of ${readVersion()}: run "npm run package" first`);
  const suites = await writeRepository(packages, { directory: path.resolve(directory), key });
  console.log(`${directory} has packages for ${suites.join(', ')}; its key is muster.gpg`);
} catch (error) {
  console.error(`repository: ${describeError(error)}`);
  process.exitCode = 1;
}
