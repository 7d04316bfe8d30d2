import assert from 'node:assert/strict';
import { HostError } from '../../../../src/hostagent/exec/host-error.ts';
import { rethrowCephAuthError } from '../../../../src/hostagent/storage/ceph/ceph-login.ts';
import { ignoreMatchingError } from '../../../../src/hostagent/storage/ceph/ceph-tools.ts';

const logged =
  '2026-01-01T18:22:34.438+0000 7f99577fe6c0 -1 librbd::image::OpenRequest: failed to find snapshot base\n';
const fail = (stderrTail: string): Promise<string> =>
  Promise.reject(new HostError('CommandFailed', 'running rbd', { failed: { command: 'rbd', stderrTail } }));

describe('hostagent/storage/ceph/ceph-tools', () => {
  const absence = /clone error: \(2\)/;

  it('recognizes an error message that log lines have split', async () => {
    const said = `rbd: clone error: ${logged}${logged}(2) No such file or directory\n`;
    assert.equal(await ignoreMatchingError(absence, fail(said)), undefined);
  });

  it('reports what a member needs that has no configuration of Ceph', async () => {
    const explained = (said: string) =>
      fail(said).catch((error: unknown) => rethrowCephAuthError({ user: 'muster' }, error));
    await assert.rejects(
      explained('global_init: unable to open config file from search list /etc/ceph/ceph.conf'),
      /cannot read \/etc\/ceph\/ceph\.conf; .* keyring of client\.muster/,
    );
    await assert.rejects(explained('rbd: timed out'), /running rbd/);
  });

  it('passes on any other error', async () => {
    const said = `rbd: clone error: ${logged}(13) Permission denied\n`;
    await assert.rejects(ignoreMatchingError(absence, fail(said)), /running rbd/);
  });
});
