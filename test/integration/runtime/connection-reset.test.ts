import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type Server } from 'node:http';
import { connect, type AddressInfo } from 'node:net';
import { isApiError } from '../../../src/api/api-error.ts';
import { requestOnce, type ApiRequest } from '../../../src/runtime/request.ts';
import { neverAborted } from '../../support/build-objects.ts';

describe('runtime: a connection that is reset', () => {
  let server: Server;
  let requestCount: number;
  let resetCount: number;

  function send(method: ApiRequest['method']): Promise<unknown> {
    const { port } = server.address() as AddressInfo; // it listens
    const endpoint = {
      server: `https://127.0.0.1:${port}`,
      caPem: '',
      connectInside: () => connect(port, '127.0.0.1'),
    };
    return requestOnce(endpoint, { method, path: '/' }, 20_000, neverAborted);
  }

  beforeEach(async () => {
    requestCount = 0;
    server = createServer((request, response) => {
      requestCount += 1;
      if (requestCount <= resetCount) request.socket.resetAndDestroy();
      else response.end('"answer"');
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
  });
  afterEach(() => server[Symbol.asyncDispose]());

  it('is survived by a GET', async () => {
    resetCount = 2;
    assert.equal(await send('GET'), 'answer');
  });

  for (const [method, attempts] of [
    ['GET', 5],
    ['POST', 1],
  ] as const)
    it(`fails a ${method} at attempt ${attempts}`, async () => {
      resetCount = Infinity;
      await assert.rejects(send(method), (error) => isApiError(error, 'ServiceUnavailable'));
      assert.equal(requestCount, attempts);
    });
});
