// `npm run package`: Debian packages of this checkout, into build/packages/. docs/releases.md says how they are made.
import path from 'node:path';

import { describeError } from '../src/base/describe-error.ts';
import { buildPackages } from './package/build-packages.ts';
import { readFlags } from './read-flags.ts';

const flags = readFlags({
  suite: { type: 'string', default: 'trixie' },
  architecture: { type: 'string', default: process.arch === 'x64' ? 'amd64' : process.arch },
  mirror: { type: 'string' },
});

try {
  for (const suite of flags.suite.split(','))
    for (const architecture of flags.architecture.split(',')) {
      const { muster, cloud } = await buildPackages({ suite, architecture, mirror: flags.mirror });
      for (const file of [muster, cloud]) console.log(path.relative('.', file));
    }
} catch (error) {
  console.error(`package: ${describeError(error)}`);
  process.exitCode = 1;
}
