import assert from 'node:assert/strict';
import { findNewest } from '../../../src/subresources/remote-images.ts';

describe('subresources/remote-images', () => {
  it('lists the newest version for each architecture', () => {
    const build = (version: string, architecture = 'amd64') => ({
      aliases: ['debian/13', 'debian/trixie'],
      architecture,
      version,
      description: '',
      digest: '',
      files: [
        { path: 'a', sizeBytes: 1 },
        { path: 'b', sizeBytes: 20 },
      ],
    });
    const found = findNewest([
      build('20260901'),
      build('20260903'),
      build('20260902'),
      build('20260801', 'arm64'),
    ]);
    assert.deepEqual(
      found.map(({ architecture, version, sizeBytes }) => [architecture, version, sizeBytes]),
      [
        ['amd64', '20260903', 21],
        ['arm64', '20260801', 21],
      ],
    );
  });
});
