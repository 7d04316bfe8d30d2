// Mocha loads this before any test, so that no test has to remember its seed.
import fc from 'fast-check';

import { readSeed } from '../../scripts/test/seed.ts';
import { createRandom } from '../proof/random.ts';

const seed = readSeed();
const random = createRandom(seed);

fc.configureGlobal({ seed });
Math.random = () => random.next();
