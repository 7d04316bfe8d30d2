import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createServer, type AddressInfo, type Server, type Socket } from 'node:net';
import { text } from 'node:stream/consumers';
import { acceptOwnViewer } from '../../../src/cli/instance/shared/accept-own-viewer.ts';
import { isOwnUser } from '../../../src/cli/shared/is-own-user.ts';

const otherUid = 65_533;

describe('cli: ports that are only for the user who started the command', function () {
  this.timeout(60_000);
  let server: Server;

  /** Returns what the server sends until it closes the connection. */
  function connectAs(uid: number): Promise<string> {
    const { port } = server.address() as AddressInfo;
    const script = `exec cat </dev/tcp/127.0.0.1/${port}`;
    return text(spawn('bash', ['-c', script], { uid, cwd: '/' }).stdout);
  }

  beforeEach(async () => {
    server = createServer().listen(0, '127.0.0.1');
    await once(server, 'listening');
  });
  afterEach(() => void server.close());

  for (const platform of ['linux', 'darwin'] as const)
    it(`tells the own user from another in the way of ${platform}`, async () => {
      server.on('connection', (socket: Socket) => {
        void isOwnUser(socket, platform).then((isOwn) => socket.end(String(isOwn)));
      });
      assert.deepEqual([await connectAs(0), await connectAs(otherUid)], ['true', 'false']);
    });

  it('keeps the screen for the own viewer although another user connects first', async () => {
    const served = acceptOwnViewer(server).then((viewer) => viewer.end('screen'));
    assert.deepEqual([await connectAs(otherUid), await connectAs(0)], ['', 'screen']);
    await served;
    assert.equal(server.listening, false);
  });
});
