import { once } from 'node:events';
import { Agent, createServer, get, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { WebSocketServer } from 'ws';
import { execInInstance } from '../../../src/runtime/exec-in-instance.ts';

describe('runtime/run-remote', () => {
  it('waits for a busy member beyond the idle timeout of a reused connection', async () => {
    await using server = createServer({ keepAliveTimeout: 2_000 }, (_request, response) => response.end());
    new WebSocketServer({ server, verifyClient: (_client, accept) => void setTimeout(accept, 1_300, true) });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
    const agent = new Agent({ keepAlive: true, timeout: 20_000, maxSockets: 1 });
    const [response] = (await once(get(url, { agent }), 'response')) as [IncomingMessage];
    await Promise.all([text(response), once(agent, 'free')]);

    const { stdout, stderr } = process;
    const program = await execInInstance({ server: url, caPem: '' }, '/exec', { stdout, stderr }, agent);
    program.close();
  });
});
