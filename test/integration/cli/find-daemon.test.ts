import assert from 'node:assert/strict';
import path from 'node:path';
import { runCommand } from '../../../scripts/lab/run-command.ts';
import { root } from '../../../scripts/root.ts';

// The probe is itself the daemon that it looks for.
const probe = `
  import { findAddress, findLocalDaemon } from '${path.join(root, 'src/cli/adopt/find-daemon.ts')}';
  try {
    const { socket } = await findAddress({});
    console.log(socket, (await findLocalDaemon(socket, process.pid)).directory);
  } catch (error) {
    console.log(error.message);
  }`;

/** On a private, empty /run and /var, with a socket's name in each of the directories. */
async function find(...directories: readonly string[]): Promise<string> {
  const script = `
    mount -t tmpfs tmpfs /run; mount -t tmpfs tmpfs /var
    for directory in ${directories.join(' ')}; do mkdir -p $directory; touch $directory/unix.socket; done
    exec env -i "$0" --input-type=module -e "$1"`;
  return (await runCommand('unshare', ['--mount', 'sh', '-ec', script, process.execPath, probe])).trim();
}

describe('cli/adopt/find-daemon', function () {
  this.timeout(60_000);

  it("finds Incus' socket in /run, and its data in /var/lib", async () => {
    assert.equal(await find('/run/incus'), '/run/incus/unix.socket /var/lib/incus');
  });

  it('prefers the socket in /run to the socket in /var/lib/incus, as the Incus client does', async () => {
    assert.equal(await find('/var/lib/incus'), '/var/lib/incus/unix.socket /var/lib/incus');
    assert.equal(await find('/var/lib/incus', '/run/incus'), '/run/incus/unix.socket /var/lib/incus');
  });

  it('does not choose between LXD and Incus', async () => {
    assert.match(
      await find('/var/lib/lxd', '/run/incus'),
      /--from: .*lxd\/unix.socket or \/run\/incus\/unix/,
    );
  });
});
