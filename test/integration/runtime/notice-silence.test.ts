import assert from 'node:assert/strict';
import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { WebSocket, WebSocketServer } from 'ws';
import { detectHungConnection } from '../../../src/runtime/detect-hung-connection.ts';
import { FakeClock } from '../../support/fake-clock.ts';

describe('runtime/detect-hung-connection', () => {
  let server: WebSocketServer;
  let near: WebSocket;
  let far: WebSocket;
  let clock: FakeClock;
  let said: string[];

  beforeEach(async () => {
    server = new WebSocketServer({ host: '127.0.0.1', port: 0 });
    await once(server, 'listening');
    near = new WebSocket(`ws://127.0.0.1:${(server.address() as AddressInfo).port}`);
    [[far]] = await Promise.all([once(server, 'connection') as Promise<[WebSocket]>, once(near, 'open')]);
    [clock, said] = [new FakeClock(), []];
    detectHungConnection(near, clock, ({ message }) => said.push(message));
  });
  afterEach(() => {
    near.terminate();
    far.terminate();
    server.close();
  });

  it('times out once on a member that has stalled', async () => {
    far.pause();
    await clock.advance(60_000);
    assert.equal(said.length, 0);
    await clock.advance(60_000);
    assert.deepEqual(said, ['no response within 60 s']);
  });

  it('keeps waiting for a program that prints nothing', async () => {
    for (let round = 0; round < 10; round += 1)
      await Promise.all([once(near, 'pong'), clock.advance(15_000)]);
    assert.deepEqual(said, []);
  });

  it('keeps waiting for a member that reads nothing but sends pings', async () => {
    far.pause();
    for (let round = 0; round < 10; round += 1) {
      far.ping();
      await Promise.all([once(near, 'ping'), clock.advance(15_000)]);
    }
    assert.deepEqual(said, []);
  });

  it('does not time out while its own output is blocked, as behind "| less"', async () => {
    near.pause();
    await clock.advance(600_000);
    assert.deepEqual(said, []);
  });
});
