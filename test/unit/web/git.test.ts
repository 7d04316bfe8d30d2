import assert from 'node:assert/strict';

import { parseObjectName, readGitSource } from '../../../web/model/git.ts';
import { identify, knownResources } from '../../../web/model/kinds.ts';
import { capitalize } from '../../../web/model/words.ts';
import { buildInstance } from '../../support/build-objects.ts';

describe('web: objects from Git', () => {
  it('finds the repository and the file, also in another namespace', () => {
    const read = (manifest: string) => {
      const marks = {
        labels: { 'muster.dev/git-repository': 'site' },
        annotations: { 'muster.dev/manifest': manifest },
      };
      const source = readGitSource(buildInstance('web', marks));
      return source && `${identify(source.repository)} ${source.file}`;
    };
    assert.deepEqual(['git:ops:site/live/web.yaml', 'git:ops:other/web.yaml', 'n1-1234/web.yaml'].map(read), [
      'GitRepository/ops/site live/web.yaml',
      undefined,
      undefined,
    ]);
  });

  it('links to an object of the status only if its kind is certain', () => {
    const other = { apiVersion: 'example.com/v1', kind: 'Profile', plural: 'profiles', namespaced: true };
    const names = [
      'Instance blue/web',
      'ClusterRole muster:viewer',
      'Profile blue/small',
      'Widget blue/a',
      'an object',
    ];
    assert.deepEqual(
      names
        .map((name) => parseObjectName(name, [...knownResources, other]))
        .map((one) => one && identify(one)),
      ['Instance/blue/web', 'ClusterRole//muster:viewer', undefined, undefined, undefined],
    );
  });

  it('does not capitalize the ID of a commit', () => {
    const texts = ['e0b1c44d27 waits', 'abcdefabcd waits', 'added a disk'];
    assert.deepEqual(texts.map(capitalize), ['e0b1c44d27 waits', 'abcdefabcd waits', 'Added a disk']);
  });
});
