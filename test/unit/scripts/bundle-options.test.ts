import assert from 'node:assert/strict';
import { build } from 'esbuild';
import { bundleOptions } from '../../../scripts/bundle-options.ts';

/** Succeeds at the third try, and lets go of something at each. */
const patient = `
export async function tryThrice() {
  for (let tries = 1; tries < 10; tries += 1) {
    try {
      using _held = { [Symbol.dispose]() {} };
      await null;
      if (tries < 3) throw new Error('not yet');
      return tries;
    } catch {}
  }
  return 'never';
}`;

describe('scripts/bundle-options', () => {
  it('does not carry an error over to the next iteration of a loop in bundled code', async () => {
    const { outputFiles } = await build({
      ...bundleOptions,
      stdin: { contents: patient },
      write: false,
      outdir: '/',
      splitting: false,
      sourcemap: false,
      banner: {},
    });
    const [{ text } = { text: '' }] = outputFiles;
    const bundled = (await import(`data:text/javascript,${encodeURIComponent(text)}`)) as {
      tryThrice(): Promise<unknown>;
    };
    assert.equal(await bundled.tryThrice(), 3);
  });
});
