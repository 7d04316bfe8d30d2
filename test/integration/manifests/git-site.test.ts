import assert from 'node:assert/strict';

import { configMaps, secrets } from '../../../src/api/builtin.ts';
import { findCondition } from '../../../src/api/conditions.ts';
import type { GitRepository } from '../../../src/api/generated/git-repository.ts';
import { gitRepositories, instanceSets } from '../../../src/api/generated/resources.ts';
import { neverAborted } from '../../support/build-objects.ts';
import { createAgeKey, encryptWithSops, type AgeKey } from '../../support/clients/sops.ts';
import { eventually } from '../../support/eventually.ts';
import { GitSite } from '../../support/members/git-site.ts';
import { findSecretLeaks } from '../../support/members/secret-leaks.ts';
import { buildObject } from '../../support/plan.ts';
import { buildConfigMap, buildRepository, makeTenant, syncNow } from '../../support/workloads/git-objects.ts';
import { buildImage } from '../../support/workloads/instances.ts';

const marker = 'm4rker-in-a-secret';
const forced = { fieldManager: 'test', isForced: true };
const buildSecret = (name: string, fields: object): string =>
  JSON.stringify({ apiVersion: 'v1', kind: 'Secret', metadata: { name }, ...fields });

describe('manifests: a site in Git', function () {
  this.timeout(90_000);
  let site: GitSite;

  before(async () => {
    site = await GitSite.start();
  });
  after(() => site[Symbol.asyncDispose]());

  const expectCondition = (namespace: string, name: string, type: string, want: RegExp): Promise<void> =>
    eventually(`${type} of ${name}`, 30_000, async () => {
      const { status } = (await site.api.get(gitRepositories, { namespace, name }, neverAborted)) ?? {};
      const { reason = '', message = '' } = findCondition(status, type) ?? {};
      assert.match(`${reason}: ${message}`, want);
    });

  it('decrypts Secrets, follows a change of the key, and shows their values nowhere else', async () => {
    const namespace = 'vault';
    const [key, next] = await Promise.all([createAgeKey(), createAgeKey()]);
    const setKeys = (...all: AgeKey[]) => {
      const data = Object.fromEntries(all.map((one, index) => [`${index}.agekey`, btoa(one.identity)]));
      const secret = { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'age', namespace }, data };
      return site.api.apply(secrets, secret, forced, neverAborted);
    };
    const place = { name: 'login', namespace };
    const expectPassword = (): Promise<void> =>
      eventually('the password', 20_000, async () =>
        assert.equal((await site.api.get(secrets, place, neverAborted))?.data?.['password'], btoa(marker)),
      );
    const plain = buildSecret('login', { stringData: { password: marker } });
    const encrypted = await encryptWithSops(plain, key);
    const repository = await site.addRepository(namespace, 'admin');
    const outputs = [
      await repository.push({ 'login.yaml': encrypted, 'a.yaml': buildConfigMap('a') }),
      await repository.change({ decryptionSecretName: 'age' }),
    ];
    assert.match(outputs[0] ?? '', /login\.yaml:1: Secret login: .* has no spec\.decryptionSecretName/);
    assert.match(outputs[1] ?? '', /the Secret "age" does not exist/);
    await setKeys(key);
    assert.match(await repository.sync(), /^Applied/);
    await expectPassword();
    await site.api.mergePatch(secrets, place, { data: { password: btoa('mine') } }, {}, neverAborted);
    await expectPassword();

    // The API refuses each of these, and its errors may quote what they refuse.
    const invalid = [
      { data: { password: `${marker}!` } },
      { stringData: { 'no key': marker } },
      { type: 'kubernetes.io/dockerconfigjson', stringData: { '.dockerconfigjson': marker } },
    ];
    for (const fields of invalid) {
      const text = await encryptWithSops(buildSecret('bad', fields), key);
      const said = await repository.push({ 'bad.yaml': text });
      const plan = await site.muster(`plan -f - -n ${namespace} --decryption-secret age -o json`, text);
      outputs.push(said, plan.stdout, plan.stderr);
      assert.equal(said.startsWith('CommitRefused'), plan.code === 6, said + plan.stdout + plan.stderr);
    }
    assert.match(await repository.push({ 'bad.yaml': undefined }), /^Applied/);
    const changed = await encryptWithSops(plain.replace(marker, `${marker}2`), key);
    const plan = await site.muster(`plan -f - -n ${namespace} --repository main`, changed);
    assert.match(plan.stdout, /Secret vault\/login +change +.*data\.password/);
    assert.match(
      (await site.muster('plan -f -', changed)).stderr,
      /pass --repository or --decryption-secret/,
    );

    await setKeys(next);
    assert.match(await repository.sync(), /^ApplyFailed: .* is encrypted for age1/);
    await expectCondition(namespace, 'main', 'Healthy', /^Failed: login\.yaml/);
    await expectPassword();
    assert.match(await repository.push({ 'login.yaml': await encryptWithSops(plain, next) }), /^Applied/);

    const status = await site.muster(`git status main -n ${namespace}`);
    assert.deepEqual(
      await findSecretLeaks(site.api, marker, {
        outputs: [...outputs, plan.stdout, plan.stderr, status.stdout],
      }),
      ['Secret vault/login'],
    );
  });

  it('names what is not healthy, and orders repositories by that without delaying a revert', async () => {
    const namespace = 'default';
    const [git] = await Promise.all([site.server.create('ordered'), makeTenant(site.api, namespace)]);
    const buildSet = (image: string) =>
      buildObject(
        'InstanceSet',
        'db',
        { replicas: 1, updateStrategy: { type: 'Replace' }, template: { spec: { image } } },
        { namespace },
      );
    const add = (name: string, spec: Partial<GitRepository['spec']> = {}) =>
      site.api.apply(
        gitRepositories,
        buildRepository({ name, namespace }, { url: git.url, path: name, ...spec }),
        forced,
        neverAborted,
      );
    const expect = (name: string, type: string, want: RegExp) => expectCondition(namespace, name, type, want);
    const place = { name: 'app', namespace };
    const readValue = async () => (await site.api.get(configMaps, place, neverAborted))?.data?.['value'];

    await git.commit({
      'base/image.yaml': buildImage('busybox'),
      'base/db.yaml': buildSet('busybox'),
      'app/a.yaml': buildConfigMap('app', '1'),
    });
    await assert.rejects(add('app', { dependsOn: ['app'] }), /cannot depend on itself/);
    await add('app', { dependsOn: ['base'] });
    await expect('app', 'Ready', /^DependencyFailed: .* GitRepository base, which does not exist/);
    await expect('app', 'Healthy', /^NothingApplied/);
    await add('base');
    await expect('app', 'Healthy', /^Healthy/);
    const set = await site.api.get(instanceSets, { name: 'db', namespace }, neverAborted);
    assert.equal(findCondition(set?.status, 'Ready')?.status, 'True');

    // Only `app` is asked to fetch, while `base` is still healthy with the previous commit.
    await git.commit({ 'base/db.yaml': buildSet('missing'), 'app/a.yaml': buildConfigMap('app', '2') });
    assert.match(await syncNow(site.api, place), /waits for GitRepository base/);
    await expect('base', 'Healthy', /^(Failed|Progressing): InstanceSet default\/db: .*missing/);
    await expect('base', 'Ready', /^Applied/);
    await expect(
      'app',
      'Ready',
      /waits for GitRepository base, which is not healthy: InstanceSet default\/db/,
    );
    assert.match(
      (await site.muster('git status base')).stdout,
      /Not healthy:\n {2}InstanceSet default\/db: /,
    );
    assert.equal(await readValue(), '1');
    await site.api.delete(configMaps, place, {}, neverAborted);
    await eventually('the revert', 20_000, async () => assert.equal(await readValue(), '1'));

    await git.commit({ 'base/db.yaml': buildSet('busybox') });
    await syncNow(site.api, { name: 'base', namespace });
    await eventually('the next commit', 30_000, async () => assert.equal(await readValue(), '2'));
    await site.muster('git suspend base');
    await expect('base', 'Healthy', /^Suspended/);
  });

  it('becomes healthy if it applies itself, and a repository that depends on it', async () => {
    const namespace = 'parent';
    const repository = await site.addRepository(namespace, 'admin', { path: 'top' });
    const url = site.server.url + namespace;
    await repository.push({
      'top/main.yaml': buildRepository({ name: 'main' }, { url, path: 'top' }),
      'top/child.yaml': buildRepository({ name: 'child' }, { url, path: 'child', dependsOn: ['main'] }),
      'child/a.yaml': buildConfigMap('a'),
    });
    await expectCondition(namespace, 'child', 'Healthy', /^Healthy/);
    await expectCondition(namespace, 'main', 'Healthy', /^Healthy/);
  });
});
