import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { imageFile } from '../../../scripts/demo/demo-lab.ts';
import { parseIndex } from '../../../src/api/formats/export-index.ts';
import { clusters } from '../../../src/api/generated/resources.ts';
import { planPath } from '../../../src/api/plan.ts';
import { isStoredSubresource } from '../../../src/apiserver/subresources/stored-subresources.ts';
import { maxJsonValues } from '../../../src/base/json-limits.ts';
import { routeGroups } from '../../../src/lxd-api/routes.ts';
import { createSelfSignedCertificate } from '../../../src/membership/pki/certificates.ts';
import { createPrivateKeyPem } from '../../../src/membership/pki/keys.ts';
import { readDefinitions } from '../../support/kinds.ts';
import { listOf, mapOf } from '../../support/limits/large-objects.ts';
import {
  startLimitsMember,
  type LargeRequest,
  type LimitsMember,
} from '../../support/limits/limits-member.ts';
import { largeLxdBodies } from '../../support/limits/lxd-cases.ts';
import { listSetUp, productCases } from '../../support/limits/product-cases.ts';
import { applyType, listSchemaCases } from '../../support/limits/schema-cases.ts';

interface Discovered {
  readonly groups?: readonly { readonly preferredVersion: { readonly groupVersion: string } }[];
  readonly resources?: readonly {
    readonly name: string;
    readonly namespaced: boolean;
    readonly verbs: readonly string[];
  }[];
}

const tooMany = Buffer.from(`{"a":[${'0,'.repeat(maxJsonValues)}0]}`);
const tooDeep = Buffer.from(`{"a":${'['.repeat(2_000)}${']'.repeat(2_000)}}`);
const refusedForLimit =
  /more than 200000 fields|more than 32 levels|exceeded max depth|maxDepth|limit is 65536/;

const writesOfVerb: Readonly<Record<string, readonly Pick<LargeRequest, 'method' | 'type'>[]>> = {
  create: [{ method: 'POST' }],
  update: [{ method: 'PUT' }],
  patch: [
    { method: 'PATCH', type: 'application/merge-patch+json' },
    { method: 'PATCH', type: applyType },
  ],
  delete: [{ method: 'DELETE' }],
  deletecollection: [{ method: 'DELETE' }],
};

/** `test/slow/large-fields.test.ts` sends all the cases of which this file takes a sample. */
describe('limits: no request blocks a member', function () {
  this.timeout(300_000);
  let member: LimitsMember;

  before(async () => {
    member = await startLimitsMember();
  });
  after(() => member[Symbol.asyncDispose]());

  describe('the Kubernetes API', () => {
    const discover = async (path: string): Promise<Discovered> =>
      JSON.parse((await member.admin.send('GET', path)).text) as Discovered;

    async function listWrites(): Promise<readonly LargeRequest[]> {
      const { groups: served = [] } = await discover('/apis');
      const writes: LargeRequest[] = [{ method: 'POST', path: planPath }];
      for (const base of ['/api/v1', ...served.map((one) => `/apis/${one.preferredVersion.groupVersion}`)])
        for (const { name, namespaced, verbs } of (await discover(base)).resources ?? []) {
          const [plural = '', ...subresource] = name.split('/');
          const collection = `${base}${namespaced ? '/namespaces/default' : ''}/${plural}`;
          for (const verb of verbs) {
            const isOfCollection = subresource.length === 0 && ['create', 'deletecollection'].includes(verb);
            const path = isOfCollection ? collection : [collection, 'absent', ...subresource].join('/');
            writes.push(...(writesOfVerb[verb] ?? []).map((write) => ({ ...write, path })));
          }
        }
      return writes;
    }

    it('refuses too many values and too many levels on every route in discovery', async () => {
      const writes = await listWrites();
      for (const { kind } of readDefinitions())
        assert.ok(
          writes.some(({ path }) => path.endsWith(`/${kind.plural}`)),
          kind.plural,
        );
      for (const [index, write] of writes.entries()) {
        const name = `${write.method} ${write.path}`;
        // One decoder checks both limits, and a large body takes longer to send.
        const body = index % 5 === 0 ? tooMany : tooDeep;
        const { code, text } = await member.send(name, {
          ...write,
          path: `${write.path}?dryRun=All&fieldManager=test`,
          body,
        });
        // Other subresources are streams, which decode no object from their body.
        const subresource = write.path.split('/absent/')[1];
        if (code !== 415 && (subresource === undefined || isStoredSubresource(subresource)))
          assert.match(text, refusedForLimit, `${name}: ${text}`);
      }
    });

    it('accepts one large field in an object of each kind', async () => {
      for (const [index, cases] of [...listSchemaCases().values()].entries()) {
        const { name, build } = cases[index % cases.length] ?? assert.fail('a kind has no field');
        assert.notEqual((await member.send(name, build())).code, 404, name);
      }
    });

    describe('small requests that expand into a large amount of work', () => {
      before(async () => {
        for (const request of listSetUp())
          assert.ok((await member.send('a large object', request)).code < 300);
      });

      for (const { name, code, build } of productCases)
        it(`answers ${code} to ${name}`, async () => {
          const answer = await member.send(name, build());
          assert.equal(answer.code, code, answer.text.slice(0, 300));
        });
    });

    it('refuses the index of an import before parsing it', () => {
      assert.throws(() => parseIndex(tooMany.toString()), refusedForLimit);
      assert.throws(() => parseIndex(tooDeep.toString()), refusedForLimit);
    });
  });

  describe("LXD's API", () => {
    const names: Record<string, string> = {
      name: 'one',
      snapshot: 'one',
      backup: 'one',
      pool: 'local',
      address: '192.0.2.7',
    };
    const writes = routeGroups
      .flatMap(({ routes }) => routes)
      .filter(({ method }) => ['PATCH', 'POST', 'PUT'].includes(method));
    /** They read no JSON. */
    const withoutBody = [
      'POST /instances/:name/files',
      'POST /images/:fingerprint/refresh',
      'POST /images/:fingerprint/secret',
    ];
    const fill = (path: string): string =>
      `/1.0${path
        .replace('/members/:name', '/members/n1')
        .replace('/certificates/:fingerprint', '/certificates/:certificate')
        .replace(/[:*](\w+)/g, (_all, key: string) => names[key] ?? assert.fail(`${path} needs an object`))}`;

    before(async () => {
      const { lxd } = member;
      const { fingerprint } = await lxd.call<{ fingerprint: string }>(
        'POST',
        '/1.0/images',
        await readFile(imageFile),
      );
      names['fingerprint'] = fingerprint;
      const certificate = await createSelfSignedCertificate(createPrivateKeyPem(), 'client', Date.now());
      await lxd.call('POST', '/1.0/certificates', { name: 'one', certificate });
      names['certificate'] = new X509Certificate(certificate).fingerprint256
        .replaceAll(':', '')
        .toLowerCase();
      const objects = {
        'images/aliases': { target: fingerprint },
        instances: { source: { type: 'image', fingerprint } },
        'storage-pools/local/volumes/custom': {},
      };
      for (const [path, body] of Object.entries(objects))
        await lxd.call('POST', `/1.0/${path}`, { name: 'one', ...body });
      for (const path of [
        'profiles',
        'projects',
        'networks',
        'network-acls',
        'cluster/groups',
        'instances/one/snapshots',
        'storage-pools/local/volumes/custom/one/snapshots',
        'instances/one/backups',
        'storage-pools/local/volumes/custom/one/backups',
      ])
        await lxd.call('POST', `/1.0/${path}`, { name: 'one' });
      await lxd.call('POST', '/1.0/networks', { name: 'lan' });
      await lxd.api.mergePatch(
        clusters,
        { name: 'cluster' },
        { spec: { lxdAPI: { grantIn: ['default'] } } },
        {},
        AbortSignal.timeout(30_000),
      );
      await lxd.call('POST', '/1.0/networks/one/forwards', { listen_address: names['address'] });
    });

    it('refuses too many values and too many levels on every route', async () => {
      for (const { method, path } of writes.filter(
        (one) => !withoutBody.includes(`${one.method} ${one.path}`),
      ))
        for (const body of [tooMany, tooDeep]) {
          const name = `${method} ${path}`;
          const { code, text } = await member.send(name, {
            method: method as 'POST',
            path: fill(path),
            body,
          });
          if (code !== 501) assert.match(text, refusedForLimit, name);
        }
    });

    it('refuses too many keys, devices and words before it translates them', async () => {
      const bodies = [
        { config: mapOf(30_000, () => 'v', 'user.') },
        { devices: mapOf(10_000, () => ({ type: 'none' })) },
        { config: { 'linux.kernel_modules': 'a,'.repeat(1_000_000) } },
      ];
      for (const body of bodies) {
        const request = {
          method: 'PATCH',
          path: '/1.0/profiles/default?project=team',
          body,
          isTenant: true,
        } as const;
        const { code, text } = await member.send('a profile', request);
        assert.deepEqual(
          [code, /the field \\"(config|devices)\\" ha(s|ve) more than/i.test(text)],
          [413, true],
          text,
        );
      }
    });

    it('takes the largest fields on every route that changes an object', async () => {
      const patches = writes.filter(({ method }) => method === 'PATCH');
      // A route would not process the body for a missing object. A 404 below can be about a name in the body.
      for (const { path } of patches)
        assert.equal((await member.send(path, { method: 'GET', path: fill(path) })).code, 200, path);
      for (const [name, build] of Object.entries(largeLxdBodies)) {
        const body = JSON.stringify(build());
        for (const { path } of patches)
          await member.send(`${name} in ${path}`, { method: 'PATCH', path: fill(path), body });
      }
    });

    it('bounds the work of a filter', async () => {
      await member.lxd.call('POST', '/1.0/profiles', {
        name: 'long',
        config: mapOf(10, () => 'a'.repeat(16_000), 'user.'),
      });
      const clauses = (clause: string, count: number): string => listOf(count, () => clause).join(' or ');
      for (const filter of [
        `name eq ${'.{999}'.repeat(680)}`,
        clauses('config.user.k0 eq ^.*a{999}b', 120),
        clauses('config.user.k0 eq .*b', 160),
      ]) {
        const { code, text } = await member.send('a filter', {
          method: 'GET',
          path: `/1.0/profiles?filter=${encodeURIComponent(filter)}`,
        });
        assert.ok(code === 200 || (code === 400 && /filter/i.test(text)), `${code}: ${text.slice(0, 300)}`);
      }
    });
  });
});
