import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import fc from 'fast-check';
import { buildBusyboxImage } from '../../scripts/build-image.ts';
import { routeGroups } from '../../src/lxd-api/routes.ts';
import { startLxdMember, type LxdMember } from '../support/lxd-api.ts';
import { seed } from './attack.ts';
import { oddText } from './targets.ts';

const fields = [
  ...[
    'name',
    'type',
    'description',
    'config',
    'devices',
    'profiles',
    'source',
    'ephemeral',
    'restore',
    'action',
    'timeout',
    'state',
  ],
  ...[
    'command',
    'environment',
    'expires_at',
    'target',
    'driver',
    'aliases',
    'certificate',
    'projects',
    'members',
    'migration',
  ],
];
const keys = [
  'limits.cpu',
  'limits.memory',
  'user.a',
  'linux.sysctl.a',
  'type',
  'path',
  'pool',
  'network',
  'nictype',
  'source',
  'size',
];
const word = fc.oneof(
  oddText,
  fc.constantFrom('one', 'default', 'local', 'disk', 'nic', 'none', 'copy', 'stop', '/', '1'),
);
const key = fc.oneof(fc.constantFrom(...keys), oddText);
const values = fc.dictionary(key, word, { maxKeys: 3 });
const value = fc.oneof(
  word,
  values,
  fc.dictionary(word, values, { maxKeys: 2 }),
  fc.array(word, { maxLength: 2 }),
  fc.jsonValue({ maxDepth: 2 }),
);
const parameters = [
  'project',
  'target',
  'recursion',
  'filter',
  'all-projects',
  'path',
  'secret',
  'instance-type',
  'type',
];
const request = fc.record({
  route: fc.constantFrom(
    ...routeGroups.flatMap(({ routes }) => routes.map(({ method, path }) => ({ method, path }))),
  ),
  names: fc.array(fc.oneof(oddText, fc.constantFrom('one', 'one', 'local', 'custom')), {
    minLength: 4,
    maxLength: 4,
  }),
  query: fc.dictionary(fc.constantFrom(...parameters), word, { maxKeys: 2 }),
  body: fc.oneof(
    { weight: 9, arbitrary: fc.dictionary(fc.constantFrom(...fields), value, { maxKeys: 3 }) },
    fc.jsonValue({ maxDepth: 2 }),
  ),
});

describe("hostile input to LXD's API", function () {
  this.timeout(300_000);
  let member: LxdMember;

  before(async () => {
    member = await startLxdMember();
    await member.call('POST', '/1.0/profiles', { name: 'one' });
    const file = `${member.cluster.root}/box.tar.xz`;
    await buildBusyboxImage(file, 1);
    const { fingerprint } = await member.call<{ fingerprint: string }>(
      'POST',
      '/1.0/images',
      await readFile(file),
    );
    await member.call('POST', '/1.0/instances', { name: 'one', source: { type: 'image', fingerprint } });
  });
  after(() => member[Symbol.asyncDispose]());

  it('answers generated requests on every route with an LXD response envelope, and without an internal error', async () => {
    const property = fc.asyncProperty(request, async ({ route: { method, path }, names, query, body }) => {
      // The instance and the profile stay for the other requests.
      fc.pre(method !== 'DELETE' || !names.some((name) => ['one', 'local'].includes(name)));
      const unused = [...names];
      const filled = path.replace(/[:*]\w+/g, () =>
        encodeURIComponent((unused.shift() ?? '').slice(0, 2_000).toWellFormed()),
      );
      const target = `/1.0${filled}?${new URLSearchParams(query).toString().slice(0, 6_000)}`;
      const sent = ['GET', 'HEAD', 'DELETE'].includes(method) ? undefined : Buffer.from(JSON.stringify(body));
      const { code, error, headers } = await member.send(method, target, sent);
      if (code < 400 || method === 'HEAD' || headers['content-type'] === undefined) return;
      assert.match(
        error,
        /^(?!Internal error|.*(is not a function|Cannot read prop|is not iterable))./s,
        `${method} ${target}`,
      );
    });
    await fc.assert(property, { seed, numRuns: 2_000 });
    assert.equal((await member.send('GET', '/1.0/instances?recursion=2')).code, 200);
  });
});
