import { builtinModules } from 'node:module';

import type { Plugin } from 'esbuild';

const namespace = 'builtin';

/**
 * To import one of Node's modules, its loader reads every export, also those that Node would otherwise load on first
 * use: `node:http` alone then loads Node's copy of undici, which takes 70 ms. This reads only the exports in use.
 */
export const lazyBuiltins: Plugin = {
  name: 'lazy-builtins',
  setup(build) {
    build.onResolve({ filter: new RegExp(`^(node:)?(${builtinModules.join('|')})$`) }, ({ path, kind }) =>
      kind === 'import-statement' ? { path: path.replace(/^node:/, ''), namespace } : undefined,
    );
    build.onLoad({ filter: /./, namespace }, ({ path }) => ({ contents: formatModule(path) }));
  },
};

function formatModule(name: string): string {
  const names = Object.keys(process.getBuiltinModule(name) ?? {}).filter((key) => key !== 'default');
  return [
    `const whole = /* @__PURE__ */ globalThis.process.getBuiltinModule("${name}");`,
    'function read(key) { return whole[key]; }',
    'export default whole;',
    ...names.map(
      (key, at) => `const e${at} = /* @__PURE__ */ read("${key}"); export { e${at} as "${key}" };`,
    ),
  ].join('\n');
}
