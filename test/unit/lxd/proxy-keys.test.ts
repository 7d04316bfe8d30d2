import assert from 'node:assert/strict';
import { formatPlan } from '../../../src/cli/adopt/format-plan.ts';
import type { LxdApi } from '../../../src/cli/adopt/lxd-api.ts';
import { planAdoption } from '../../../src/cli/adopt/plan-adoption.ts';
import { readInventory } from '../../../src/cli/adopt/read-inventory.ts';
import { parsePreseed } from '../../../src/cli/init/parse-preseed.ts';
import { translatePreseed } from '../../../src/cli/init/translate.ts';
import { checkSharedProxyCredentials, translateProxyKeys } from '../../../src/lxd/proxy-keys.ts';
import { clusterChangeFor } from '../../../src/lxd/cluster-settings.ts';

const translate = (values: Readonly<Record<string, string | undefined>>) =>
  translateProxyKeys(new Map(Object.entries(values)));

const translateObjects = (preseed: Parameters<typeof translatePreseed>[0], member: string) =>
  translatePreseed(preseed, member, () => undefined).map(({ object }) => object);

describe('cli/init/translateProxyKeys', () => {
  it('accepts the proxy value formats that LXD accepts', () => {
    assert.deepEqual(
      translate({
        'core.proxy_http': 'squid:3128',
        'core.proxy_https': '',
        'core.proxy_ignore_hosts': 'a, .b,a,',
      }),
      { proxy: { http: 'http://squid:3128', https: null, ignoreHosts: ['a', '.b'] } },
    );
    assert.equal(translate({ 'acme.email': 'a@b' }), undefined);
  });

  it('moves credentials into a Secret', () => {
    const { proxy, secret } = translate({ 'core.proxy_https': 'http://ann:p%40ss@squid:3128/' }) ?? {};
    assert.deepEqual(proxy, { https: 'http://squid:3128', credentialsSecretName: 'proxy-credentials' });
    assert.deepEqual(secret?.data, { username: btoa('ann'), password: btoa('p@ss') });
  });

  it("does not send one proxy's credentials to another proxy", () => {
    const check = (stored: object, https: string): void =>
      checkSharedProxyCredentials(
        stored,
        translateProxyKeys(new Map([['core.proxy_https', https]])) ?? { proxy: {} },
      );
    const withLogin = { http: 'http://a:3128', credentialsSecretName: 'proxy-credentials' };
    assert.throws(() => check(withLogin, 'b:3128'), /set both keys in one command/);
    assert.throws(() => check({ http: 'http://a:3128' }, 'ann:x@b:3128'), /set both keys in one command/);
    check(withLogin, 'a:3128');
    check(withLogin, '');
    check({ http: 'http://a:3128' }, 'b:3128');
  });

  it('works in a preseed', () => {
    const [secret, cluster] = translateObjects(
      parsePreseed('config: {core.proxy_http: "ann:x@squid:3128"}'),
      'n1',
    );
    assert.equal(secret?.metadata.name, 'proxy-credentials');
    assert.partialDeepStrictEqual(cluster, {
      spec: { proxy: { http: 'http://squid:3128', credentialsSecretName: 'proxy-credentials' } },
    });
    assert.throws(
      () => translateObjects(parsePreseed('config: {oidc.client.secret: x}'), 'n1'),
      /spec.oidc.clientSecretName/,
    );
  });

  it('is taken over by adopt, whose plan shows no password', async () => {
    const environment = { server: 'lxd', server_name: 'old', certificate_fingerprint: 'abc' };
    const readPlan = async (value: string): Promise<string> => {
      const server = { auth: 'trusted', environment, config: { 'core.proxy_https': value } };
      const api = { get: (path: string) => Promise.resolve(path === '' ? server : []) } as unknown as LxdApi; // it only reads
      const inventory = await readInventory(api, AbortSignal.abort());
      return formatPlan(planAdoption({ inventory, nameOf: ({ name }) => name, borrowsBridges: false }));
    };
    const taken = await readPlan('http://ann:hunter2@squid:3128');
    const left = await readPlan('socks5://ann:hunter2@p');
    assert.match(taken, /spec.proxy .*\n.*"https":"http:\/\/squid:3128"/);
    assert.doesNotMatch(taken, /Not adopted/);
    assert.match(left, /Not adopted:\n.*server setting core.proxy_https/);
    assert.doesNotMatch(taken + left, /hunter2/);
  });

  it('quotes no secret in an error', () => {
    assert.throws(
      () => translate({ 'core.proxy_http': 'socks5://a:hunter2@p' }),
      /^(?!.*hunter2).*not a valid proxy/,
    );
    assert.throws(
      () => translate({ 'core.proxy_http': 'a:hunter2@p', 'core.proxy_https': 'p' }),
      /^(?!.*hunter2).*same user and password/,
    );
    assert.throws(
      () => clusterChangeFor(new Map([['oidc.client.secret', 'hunter2']])),
      /^(?!.*hunter2).*spec.oidc.clientSecretName/,
    );
  });
});
