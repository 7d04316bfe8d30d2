import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { connect, type AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { acceptUpgrades, asUpgrade } from '../../../../src/apiserver/http/upgrade.ts';

describe('apiserver/http/upgrade', () => {
  it('serves an upgrade that arrives before the previous response of its connection is finished', async () => {
    await using server = createServer((_request, response) => {
      if (asUpgrade(response) === undefined) setImmediate(() => response.end('first'));
      else response.end('second');
    });
    acceptUpgrades(server);
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const client = connect((server.address() as AddressInfo).port, '127.0.0.1');
    const request = 'GET / HTTP/1.1\r\nHost: a\r\n';
    client.write(`${request}\r\n${request}Connection: Upgrade\r\nUpgrade: websocket\r\n\r\n`);
    assert.match(await text(client), /first.*second/s);
  });
});
