import assert from 'node:assert/strict';
import {
  chooseImage,
  findProductPaths,
  readProducts,
  type ImageQuery,
} from '../../../../../src/hostagent/image/remote/simplestreams.ts';

const hex = (digit: string): string => digit.repeat(64);
const item = (ftype: string, rest: object = {}) => ({ ftype, path: `a/${ftype}`, size: 10, ...rest });
const split = (digit: string, metadata = 'lxd.tar.xz') => ({
  items: {
    meta: item(metadata, { combined_squashfs_sha256: hex(digit), combined_rootxz_sha256: hex('f') }),
    root: item('squashfs'),
    'root.tar.xz': item('root.tar.xz'),
    disk: item('disk-kvm.img'),
  },
});
const products = {
  products: {
    'debian:13:amd64:default': {
      aliases: 'debian/13,debian/trixie',
      arch: 'amd64',
      os: 'Debian',
      release_title: '13',
      variant: 'default',
      versions: {
        '20260901_0524': split('1'),
        '20260902_0524': split('2', 'incus.tar.xz'),
        '20260903_0524': { items: { root: item('squashfs') } },
        'of-late': split('4'),
      },
    },
    'debian:13:arm64:default': { aliases: 'debian/13', arch: 'arm64', versions: { '20260904': split('5') } },
    'old:1:amd64:default': {
      aliases: 'old',
      arch: 'amd64',
      versions: { '20200101': { items: { a: item('lxd_combined.tar.gz', { sha256: hex('6') }) } } },
    },
    'vm:1:amd64:default': {
      aliases: 'vm',
      arch: 'amd64',
      versions: { '20260904': { items: { a: item('lxd.tar.xz'), b: item('disk-kvm.img') } } },
    },
    broken: 7,
  },
};

describe('hostagent/image/remote/simplestreams', () => {
  it('finds the lists of images in an index', () => {
    const index = {
      a: { datatype: 'image-downloads', path: 'streams/v1/images.json' },
      b: { datatype: 'image-ids', path: 'streams/v1/aws.json' },
      c: null,
    };
    assert.deepEqual(findProductPaths({ index }), ['streams/v1/images.json']);
  });

  for (const nothing of [
    undefined,
    null,
    'text',
    [],
    { products: [null, 'x', { versions: { 20260101: 3 } }] },
  ]) {
    it(`finds nothing in ${JSON.stringify(nothing)}`, () => {
      assert.deepEqual([findProductPaths(nothing), readProducts(nothing)], [[], []]);
    });
  }

  it('takes metadata and squashfs as one image', () => {
    assert.deepEqual(readProducts(products)[0], {
      aliases: ['debian/13', 'debian/trixie'],
      architecture: 'amd64',
      version: '20260901_0524',
      description: 'Debian 13 default',
      digest: `sha256:${hex('1')}`,
      files: [
        { path: 'a/lxd.tar.xz', sizeBytes: 10 },
        { path: 'a/squashfs', sizeBytes: 10 },
      ],
    });
  });

  const cases: readonly { name: string; desired: Partial<ImageQuery>; want: string | undefined }[] = [
    { name: 'the newest that is whole', desired: {}, want: '2' },
    { name: 'another alias', desired: { alias: 'debian/trixie' }, want: '2' },
    { name: 'one for this architecture', desired: { architecture: 'arm64' }, want: '5' },
    { name: 'one for another architecture', desired: { alias: 'debian/13/arm64' }, want: '5' },
    { name: 'a certain version', desired: { digest: `sha256:${hex('1')}` }, want: '1' },
    { name: 'one file with everything', desired: { alias: 'old' }, want: '6' },
    { name: 'nothing for virtual machines', desired: { alias: 'vm' }, want: undefined },
    { name: 'nothing that only begins so', desired: { alias: 'debian' }, want: undefined },
  ];
  for (const { name, desired, want } of cases) {
    it(`chooses ${name}`, () => {
      const image = chooseImage(readProducts(products), {
        alias: 'debian/13',
        architecture: 'amd64',
        ...desired,
      });
      assert.equal(image?.digest, want === undefined ? undefined : `sha256:${hex(want)}`);
    });
  }
});
