import assert from 'node:assert/strict';
import {
  chooseCredentials,
  chooseManifest,
  parseReference,
} from '../../../../src/hostagent/image/oci/reference.ts';

const digest = (digit: string): string => `sha256:${digit.repeat(64)}`;

describe('hostagent/image/oci: parseReference', () => {
  for (const [alias, wanted] of [
    ['nginx', 'registry.example/team/nginx :latest'],
    ['a/b_c:1.2-X', 'registry.example/team/a/b_c :1.2-X'],
    [`a:1@${digest('a')}`, `registry.example/team/a @${digest('a')}`],
  ] as const) {
    it(`reads ${alias}`, () =>
      assert.equal(Object.values(parseReference('https://registry.example/team/', alias)).join(' '), wanted));
  }
  for (const alias of ['a/../../b', 'a//b', 'Nginx', 'a:', 'a@sha256:1', 'host:5000/a']) {
    it(`refuses ${alias}`, () =>
      assert.throws(() => parseReference('https://registry.example', alias), /write NAME/));
  }
});

describe('hostagent/image/oci: chooseManifest', () => {
  const manifests = [
    ...[
      'windows/amd64',
      'linux/amd64/v3',
      'linux/amd64',
      'linux/arm/v6',
      'linux/arm/v7',
      'linux/arm64/v8',
    ].map((text, index) => {
      const [os, architecture, variant] = text.split('/');
      return { digest: digest(`${index}`), platform: { os, architecture, variant } };
    }),
    { digest: '--flag', platform: { os: 'linux', architecture: 's390x' } },
    null,
  ];
  for (const [architecture, index] of Object.entries({ x86_64: '2', armv7l: '4', aarch64: '5' })) {
    it(`finds the manifest for ${architecture}`, () =>
      assert.equal(chooseManifest({ manifests }, architecture), digest(index)));
  }
  const index = (...platforms: readonly string[]) => ({
    manifests: platforms.map((text, at) => {
      const [os, architecture, variant] = text.split('/');
      return { digest: digest(`${at}`), ...(text !== '' && { platform: { os, architecture, variant } }) };
    }),
  });
  const choices: readonly (readonly [string, readonly string[], number])[] = [
    ['x86_64', ['linux/amd64/v2'], 0],
    ['x86_64', ['linux/amd64/v3', 'linux/amd64/v2'], 1],
    ['x86_64', ['unknown/unknown', 'linux/arm64', ''], 2],
    ['x86_64', ['', 'linux/amd64/'], 1],
    ['armv7l', ['linux/arm/v5', 'linux/arm/v6'], 1],
  ];
  for (const [architecture, platforms, chosen] of choices) {
    it(`chooses entry ${chosen} of ${JSON.stringify(platforms)} for ${architecture}`, () =>
      assert.equal(chooseManifest(index(...platforms), architecture, 3), digest(`${chosen}`)));
  }
  it('names the variant that the CPU lacks', () =>
    assert.throws(
      () => chooseManifest(index('linux/amd64/v4', 'unknown/unknown'), 'x86_64', 3),
      /no image for linux\/amd64\/v3, only for: linux\/amd64\/v4$/,
    ));
  it('refuses a malformed digest', () =>
    assert.throws(() => chooseManifest({ manifests }, 's390x'), /no image/));
  it('chooses nothing if the manifest is a single image and not an index', () =>
    assert.equal(chooseManifest({ layers: [] }, 'x86_64'), undefined));
});

describe('hostagent/image/oci: chooseCredentials', () => {
  const cases: readonly (readonly [string, object, object])[] = [
    [
      'by another name of the Hub',
      { auths: { 'https://index.docker.io/v1/': { auth: 'x' } } },
      { 'docker.io': { auth: 'x' } },
    ],
    [
      'as a pair',
      { auths: { 'docker.io': { username: 'a', password: 'b' } } },
      { 'docker.io': { auth: 'YTpi' } },
    ],
    [
      'of no other registry, and no helper',
      { auths: { 'docker.io.example': { auth: 'x' } }, credHelpers: { 'docker.io': 'sh' } },
      {},
    ],
  ];
  for (const [name, config, auths] of cases) {
    it(`passes the credentials on ${name}`, () =>
      assert.deepEqual(JSON.parse(chooseCredentials(JSON.stringify(config), 'docker.io/nginx')), {
        auths,
      }));
  }
  const servers = ['r.example/a', 'https://r.example/b/', 'r.example/b/deep', 'docker.io/library'];
  const choose = (repository: string, keys: readonly string[]): unknown => {
    const auths = Object.fromEntries(keys.map((key) => [key, { auth: key }]));
    return JSON.parse(chooseCredentials(JSON.stringify({ auths }), repository));
  };
  for (const [repository, auth] of [
    ['r.example/a/app', 'r.example/a'],
    ['r.example/b/app', 'https://r.example/b/'],
    ['r.example/b/deep/app', 'r.example/b/deep'],
    ['r.example/b/deeper', 'https://r.example/b/'],
    ['r.example/ab/app', 'r.example'],
    ['docker.io/nginx', 'docker.io/library'],
  ] as const) {
    it(`takes the login with the longest path for ${repository}`, () => {
      const [host = ''] = repository.split('/');
      assert.deepEqual(choose(repository, ['r.example', ...servers]), { auths: { [host]: { auth } } });
    });
  }
  it('sends no login for another path', () =>
    assert.deepEqual(choose('r.example/c/app', servers), { auths: {} }));
  it('does not echo credentials that it cannot parse', () => {
    assert.throws(
      () => chooseCredentials('hunter2', 'docker.io/nginx'),
      (error) => !String(error).includes('hunter2'),
    );
  });
});
