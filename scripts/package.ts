// `npm run package`: Debian packages of this checkout, into build/packages/. docs/explanation/releases.md has the flags.
import path from 'node:path';

import { describeError } from '../src/base/describe-error.ts';
import { buildPackages } from './package/build-packages.ts';
import { writeBundle } from './package/write-bundle.ts';
import { readFlags } from './read-flags.ts';

const flags = readFlags({
  suite: { type: 'string', default: 'trixie' },
  architecture: { type: 'string', default: process.arch === 'x64' ? 'amd64' : process.arch },
  mirror: { type: 'string' },
  bundle: { type: 'boolean', default: false },
  small: { type: 'boolean', default: false },
});

try {
  if (flags.small && !flags.bundle) throw new Error('--small is a kind of --bundle: give both');
  for (const suite of flags.suite.split(','))
    for (const architecture of flags.architecture.split(',')) {
      const target = { suite, architecture, mirror: flags.mirror };
      const packages = await buildPackages(target);
      for (const file of [packages.muster, packages.cloud]) console.log(path.relative('.', file));
      if (flags.bundle)
        console.log(path.relative('.', await writeBundle(packages, target, { isSmall: flags.small })));
    }
} catch (error) {
  console.error(`package: ${describeError(error)}`);
  process.exitCode = 1;
}
