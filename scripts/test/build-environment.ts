import path from 'node:path';

import { root } from '../root.ts';
import type { Level } from './levels.ts';

/** A shell that has used the demo or sits behind a proxy must not change a result. Extra CAs also slow down each start of Node. */
const ofTheShell = /^(?:KUBECONFIG|(?:LXD|INCUS)_DIR|NODE_EXTRA_CA_CERTS|(?:https?|all)_proxy)$/i;

/** Returns the environment of a run. */
export function buildEnvironment({ name, covered }: Level, seed: number): NodeJS.ProcessEnv {
  // The setup has just built the bundles, so no test has to compare them with the sources.
  const common = { MUSTER_FROM: 'build', ...process.env, MUSTER_TEST_SEED: String(seed) };
  // These runs download packages, and enter hosts that do not have this checkout.
  if (name === 'long') return common;
  return {
    ...Object.fromEntries(Object.entries(common).filter(([variable]) => !ofTheShell.test(variable))),
    // kubectl otherwise spends a third of its CPU time on garbage collection.
    GOGC: '800',
    // Many processes compile the same files. The cache would blur the count of covered lines.
    ...(covered === undefined && { NODE_COMPILE_CACHE: path.join(root, 'build', 'compile-cache') }),
  };
}
