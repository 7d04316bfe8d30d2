import fc from 'fast-check';
import { archive, createImageHost, type ImageHost } from './archives.ts';
import { seed } from './attack.ts';

describe('hostile images', function () {
  this.timeout(180_000);
  let host: ImageHost;

  before(async () => {
    host = await createImageHost();
  });
  after(() => host[Symbol.asyncDispose]());

  it('are either refused, or unpacked into a volume with a root directory', async () => {
    const wave = fc.array(archive, { minLength: 1, maxLength: 8, size: 'max' });
    const property = fc.asyncProperty(wave, async (archives) => {
      await Promise.all(archives.map((one) => host.use(one)));
    });
    await fc.assert(property, { seed, numRuns: 60, plugins: [fc.interruptAfterTimeLimit(60_000)] });
  });
});
