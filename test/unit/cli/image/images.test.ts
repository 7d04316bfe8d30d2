import assert from 'node:assert/strict';
import { nameRemoteImage, parseRemoteImageRef } from '../../../../src/api/image/remote-image-ref.ts';
import { imageNameFromPath } from '../../../../src/cli/image/import.ts';
import { matchesImageFilter } from '../../../../src/cli/image/images.ts';
import { findByFingerprint } from '../../../../src/cli/image/image-access.ts';
import { buildImage } from '../../../support/build-objects.ts';

describe('cli/image', () => {
  const words = {
    'images:debian/13': 'images-debian-13',
    'ubuntu:24.04': 'ubuntu-24-04',
    'ours:Alpine/3.20/': 'ours-alpine-3-20',
  };
  for (const [word, want] of Object.entries(words)) {
    it(`names the image ${word} ${want}`, () => {
      assert.equal(nameRemoteImage(parseRemoteImageRef(word) ?? { remote: '', alias: '' }), want);
    });
  }

  it('treats an argument without a colon as an image name', () => {
    assert.equal(parseRemoteImageRef('busybox'), undefined);
  });

  const files = {
    '/tmp/Debian 13.tar.xz': 'debian-13',
    'a.squashfs': 'a',
    'https://example.org/x/alpine.tgz': 'alpine',
    '...': 'image',
  };
  for (const [file, want] of Object.entries(files)) {
    it(`calls the image in ${file} ${want}`, () => {
      assert.equal(imageNameFromPath(file), want);
    });
  }

  const cases: readonly (readonly [string, boolean])[] = [
    ['DEB', true],
    ['os=debian', true],
    ['os=deb', false],
    ['release=13', false],
    ['ubuntu', false],
  ];
  for (const [word, want] of cases) {
    it(`${want ? 'lists' : 'leaves out'} an image of Debian for ${word}`, () => {
      assert.equal(matchesImageFilter(word, ['debian/13', ''], { os: 'Debian' }), want);
    });
  }

  it('finds an image by a fingerprint prefix, if the prefix is unique', () => {
    const build = (name: string, digit: string) =>
      buildImage(name, { status: { digest: `sha256:abcdef${digit.repeat(58)}` } });
    const items = [build('a', '0'), build('alias', '0'), build('b', '1')];
    const names = ['abcdef0', 'abcdef1', 'abcdef', 'abc', 'other'].map(
      (word) => findByFingerprint(items, word)?.metadata.name,
    );
    assert.deepEqual(names, ['a', 'b', undefined, undefined, undefined]);
  });
});
