import assert from 'node:assert/strict';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';

import { stagePortableFiles } from '../../../scripts/package/stage-release.ts';
import { root } from '../../../scripts/root.ts';

const readJson = async <T>(...parts: string[]) =>
  JSON.parse(await readFile(path.join(...parts), 'utf8')) as T;

describe('the SBOM of a release', () => {
  it('lists the libraries of the programs and the web page with their versions, and no build tool', async () => {
    await using stack = new AsyncDisposableStack();
    const release = await mkdtemp(path.join(tmpdir(), 'muster-sbom-'));
    stack.defer(() => rm(release, { recursive: true }));
    await stagePortableFiles(root, release);

    const { components } = await readJson<{ components: { purl: string }[] }>(release, 'sbom.cdx.json');
    const manifest = await readJson<{ devDependencies: Record<string, string> }>(root, 'package.json');
    const isListed = (name: string, inPurl = name) =>
      components.some(({ purl }) => purl === `pkg:npm/${inPurl}@${manifest.devDependencies[name]}`);
    assert.deepEqual(
      ['jose', 'ws', 'undici', 'commander', 'preact', 'esbuild', 'mocha'].filter((name) => isListed(name)),
      ['jose', 'ws', 'undici', 'commander', 'preact'],
    );
    assert(isListed('@peculiar/x509', '%40peculiar/x509'));
  });
});
