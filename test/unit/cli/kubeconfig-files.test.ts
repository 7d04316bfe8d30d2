import assert from 'node:assert/strict';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { findKubeconfigFiles } from '../../../src/cli/shared/kubeconfig-files.ts';

describe('cli/shared/kubeconfig-files', () => {
  let home = '';
  let usual = '';
  let own = '';

  before(async () => {
    home = await mkdtemp(path.join(tmpdir(), 'muster-home-'));
    usual = path.join(home, '.kube', 'config');
    own = path.join(home, 'admin.kubeconfig');
    await mkdir(path.dirname(usual));
    await Promise.all([usual, own].map((file) => writeFile(file, '')));
  });

  after(() => rm(home, { recursive: true, force: true }));

  it('uses the specified kubeconfig file, even if it does not exist', () => {
    assert.deepEqual(findKubeconfigFiles('x', { KUBECONFIG: own, HOME: home }), ['x']);
  });

  it('uses the files in KUBECONFIG that exist', () => {
    const files = (...list: readonly string[]) =>
      findKubeconfigFiles(undefined, { KUBECONFIG: list.join(':'), HOME: home });
    assert.deepEqual(files(own, '/nowhere', '', usual), [own, usual]);
    assert.throws(() => files('/nowhere'), /none of the files in KUBECONFIG can be read: \/nowhere/);
  });

  it('uses ~/.kube/config, or else the kubeconfig of the member on this host', () => {
    assert.deepEqual(findKubeconfigFiles(undefined, { KUBECONFIG: '', HOME: home }, own), [usual]);
    assert.deepEqual(findKubeconfigFiles('', { HOME: '/nowhere' }, own), [own]);
    assert.throws(
      () => findKubeconfigFiles(undefined, { HOME: '/nowhere' }, '/nowhere'),
      /no cluster is configured: pass --kubeconfig FILE, set KUBECONFIG or write ~\/\.kube\/config/,
    );
  });
});
