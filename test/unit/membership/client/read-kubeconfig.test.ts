import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { describeError } from '../../../../src/base/describe-error.ts';
import { findCurrentContextFile } from '../../../../src/cli/kubeconfig.ts';
import { readKubeconfigAccess } from '../../../../src/membership/client/read-kubeconfig.ts';

const encode = (text: string): string => Buffer.from(text).toString('base64');

describe('membership/client/read-kubeconfig', () => {
  let directory = '';

  before(async () => {
    directory = await mkdtemp(path.join(tmpdir(), 'muster-kubeconfig-'));
    const cluster = { server: 'https://first:8443', 'certificate-authority-data': encode('one') };
    await write('clusters', {
      clusters: [{ name: 'c', cluster }],
      contexts: [{ name: 'x', context: { cluster: 'c', user: 'u', namespace: 'team-a' } }],
    });
    await write('users', {
      'current-context': 'x',
      clusters: [
        { name: 'c', cluster: { server: 'https://second:8443', 'certificate-authority': 'ca.pem' } },
      ],
      contexts: [{ name: 'y', context: { cluster: 'c', user: 'u' } }],
      users: [{ name: 'u', user: { 'client-certificate': 'own.pem', token: 'secret' } }],
    });
    await write('other', { 'current-context': 'y', users: [{ name: 'u', user: { token: 'wrong' } }] });
    await writeFile(path.join(directory, 'ca.pem'), 'two');
    await writeFile(path.join(directory, 'own.pem'), 'own');
  });

  after(() => rm(directory, { recursive: true, force: true }));

  const write = (name: string, content: object) =>
    writeFile(path.join(directory, name), JSON.stringify(content));
  const read = (...names: readonly string[]) =>
    readKubeconfigAccess(names.map((name) => path.resolve(directory, name)));

  it('merges several files with the first winning, and resolves paths relative to each', () => {
    assert.deepEqual(read('/dev/null', 'clusters', 'users', 'other'), {
      namespace: 'team-a',
      endpoints: [{ server: 'https://first:8443', caPem: 'one', certPem: 'own', token: 'secret' }],
    });
  });

  it('uses the namespace "default" if the context sets none', () => {
    const { namespace, endpoints } = read('other', 'users');
    assert.deepEqual([namespace, endpoints[0].caPem, endpoints[0].token], ['default', 'two', 'wrong']);
  });

  it('does not mind what is wrong with the contexts of other clusters', async () => {
    const gone = { server: 'https://gone:8443', 'certificate-authority': 'gone.pem' };
    await write('broken', {
      clusters: [
        { name: 'gone', cluster: gone },
        { name: 'half', cluster: {} },
      ],
      contexts: [{ name: 'gone', context: { cluster: 'gone', user: 'u' } }],
      users: [{ name: 'nobody' }],
    });
    assert.equal(read('clusters', 'users', 'broken').endpoints.length, 1);
  });

  it('reads a file of comments, and merge keys', async () => {
    await writeFile(path.join(directory, 'comments'), '# none yet\n');
    await writeFile(
      path.join(directory, 'merged'),
      `clusters:
- { name: base, cluster: &base { server: 'https://base:8443', certificate-authority: ca.pem } }
- { name: c, cluster: { <<: *base } }`,
    );
    assert.equal(read('comments', 'merged', 'other', 'users').endpoints[0].server, 'https://base:8443');
  });

  it('names the file that cannot be read, and does not quote its content', async () => {
    const file = path.join(directory, 'bad');
    for (const [text, problem] of [
      ['token: secret\n  a: b: c\n', /^, line 2: [\w ]+$/],
      ['connection refused\n', /^ is not a YAML mapping$/],
      ['a: 1\n---\nb: 2\n', /^ has more than one YAML document$/],
    ] as const) {
      await writeFile(file, text);
      assert.throws(
        () => read('bad', 'clusters', 'users'),
        (error) =>
          describeError(error).startsWith(file) && problem.test(describeError(error).slice(file.length)),
      );
    }
    assert.throws(() => read('.'), { message: `${directory} is a directory` });
  });

  it('names what the current context lacks', async () => {
    assert.throws(() => read('/dev/null'), /it has no current context/);
    assert.throws(() => read('clusters', 'other'), /it has no context "y"/);
    await write('lacking', { contexts: [{ name: 'y', context: { cluster: 'gone' } }] });
    assert.throws(() => read('lacking', 'other'), /it has no cluster "gone"/);
    for (const [cluster, problem] of [
      [{ server: 'first:8443' }, /server must be a URL such as https:\/\/HOST:8443, not "first:8443"/],
      [{ server: 'https://first:8443', 'insecure-skip-tls-verify': true }, /needs certificate-authority/],
    ] as const) {
      await write('lacking', { clusters: [{ name: 'c', cluster }] });
      assert.throws(() => read('lacking', 'clusters', 'users'), problem);
    }
  });

  it('updates the file that has the current context, not one with an empty name for it', async () => {
    await write('unset', { 'current-context': '' });
    const users = path.join(directory, 'users');
    assert.equal(findCurrentContextFile(['/dev/null', path.join(directory, 'unset'), users]), users);
  });
});
