import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { getPriority, tmpdir } from 'node:os';
import path from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { connect as connectTls } from 'node:tls';

import { systemClock } from '../../../src/base/clock.ts';
import { silentLogger } from '../../../src/base/logger.ts';
import { isNotLeader, type DatabaseConnection } from '../../../src/consensus/engine/database.ts';
import { startEngine } from '../../../src/consensus/engine/engine.ts';
import { raftProtocol } from '../../../src/consensus/link/pinned-tls.ts';
import { createTestPki } from '../../support/certificates.ts';
import {
  helperPath,
  startEngineCluster,
  type EngineCluster,
  type EngineNode,
} from '../../support/consensus/engine-cluster.ts';
import { elapse } from '../../support/elapse.ts';
import { retry } from '../../support/retry.ts';
import { startHoldingProxy, type HoldingProxy } from '../../support/servers/holding-proxy.ts';

const deadline = () => AbortSignal.timeout(10_000);

describe('consensus/engine', function () {
  this.timeout(60_000);
  let cluster: EngineCluster | undefined;

  afterEach(async () => {
    await cluster?.close();
    cluster = undefined;
  });

  it('stores rows with every type of value and reads them back', async () => {
    cluster = await startEngineCluster(1);
    const connection = await firstNode(cluster).connect();
    await connection.exec('CREATE TABLE t(a INTEGER, b TEXT, c BLOB, d REAL, e)', [], deadline());
    const blob = new Uint8Array([0, 1, 255]);
    await connection.exec('INSERT INTO t VALUES(?, ?, ?, ?, ?)', [-5, 'häß', blob, 0.5, null], deadline());
    const { columns, rows } = await connection.query('SELECT * FROM t', [], deadline());
    assert.deepEqual(
      [columns, rows.map((row) => row.map(plain))],
      [['a', 'b', 'c', 'd', 'e'], [[-5, 'häß', [0, 1, 255], 0.5, null]]],
    );
  });

  it('returns all rows of a result that spans several messages', async () => {
    cluster = await startEngineCluster(1);
    const connection = await firstNode(cluster).connect();
    await connection.exec('CREATE TABLE t(a INTEGER PRIMARY KEY, b BLOB)', [], deadline());
    const values = Array.from({ length: 100 }, (_, index) => [index, new Uint8Array(1_000)]).flat();
    const places = Array.from({ length: 100 }, () => '(?, ?)').join(', ');
    await connection.exec(`INSERT INTO t VALUES ${places}`, values, deadline());
    const { rows } = await connection.query('SELECT a FROM t ORDER BY a', [], deadline());
    assert.deepEqual(
      rows.map(([a]) => a),
      Array.from({ length: 100 }, (_, index) => index),
    );
  });

  it('continues after a refused statement', async () => {
    cluster = await startEngineCluster(1);
    const connection = await firstNode(cluster).connect();
    await assert.rejects(connection.exec('NONSENSE', [], deadline()), /syntax error/);
    assert.deepEqual((await connection.query('SELECT 1', [], deadline())).rows, [[1]]);
  });

  it('refuses a second node on the same directory with a plain sentence', async () => {
    cluster = await startEngineCluster(1);
    const { directory } = firstNode(cluster);
    const second = startEngine({
      helperPath,
      directory,
      id: '1',
      socketPath: `${directory}/other.sock`,
      failureDomain: 0,
      timing: { lockWaitMs: 0 },
      clock: systemClock,
      logger: silentLogger,
    });
    await assert.rejects(second, /another process uses the database directory/);
  });

  it('runs the helper at niceness -10 where that is permitted', async () => {
    cluster = await startEngineCluster(1);
    const permitted = spawnSync('nice', ['-n', String(-10 - getPriority()), 'nice'], { encoding: 'utf8' });
    assert.equal(getPriority(cluster.nodes[0]?.engine.pid), Number(permitted.stdout));
  });

  it('starts the helper again when it was killed, with all data', async () => {
    cluster = await startEngineCluster(1);
    const node = firstNode(cluster);
    const connection = await node.connect();
    await connection.exec('CREATE TABLE t(a)', [], deadline());
    await connection.exec('INSERT INTO t VALUES(7)', [], deadline());
    killHelper(node);
    const again = await eventually(() => node.connect());
    assert.deepEqual((await eventually(() => again.query('SELECT a FROM t', [], deadline()))).rows, [[7]]);
  });

  it('elects a new leader when the previous leader is killed, over TLS between members', async () => {
    cluster = await startEngineCluster(3);
    const { nodes } = cluster;
    const leader = await formCluster(cluster);
    await leader.exec('CREATE TABLE t(a)', [], deadline());
    await leader.exec('INSERT INTO t VALUES(1)', [], deadline());
    killHelper(firstNode(cluster));
    // Its helper starts again, and may win the vote of the others.
    const survivor = await eventually(() => connectToLeader(nodes));
    assert.deepEqual((await survivor.query('SELECT a FROM t', [], deadline())).rows, [[1]]);
    await survivor.exec('INSERT INTO t VALUES(2)', [], deadline());
  });

  it('keeps the leader while the main thread is blocked most of the time', async () => {
    cluster = await startEngineCluster(3);
    const leader = await formCluster(cluster);
    const before = await leader.leader(deadline());
    const end = performance.now() + 3_000;
    while (performance.now() < end) {
      const busyUntil = performance.now() + 400;
      while (performance.now() < busyUntil);
      await elapse(10, 'pacing');
    }
    assert.deepEqual(await leader.leader(deadline()), before);
  });

  it('refuses a member that answers with another key', async () => {
    const stranger = await (await createTestPki()).issueMember('n2');
    cluster = await startEngineCluster(2, { impostors: new Map([['2', stranger]]) });
    const leader = await firstNode(cluster).connect();
    await leader.addNode('2', 'member:2', deadline());
    await assert.rejects(leader.assignRole('2', 'voter', AbortSignal.timeout(3_000)));
  });

  it('disconnects a peer whose key belongs to no member, and continues', async () => {
    const { certPem, keyPem } = await (await createTestPki()).issueMember('n2');
    cluster = await startEngineCluster(1);
    const { link } = firstNode(cluster);
    const options = { host: '127.0.0.1', port: link.port, rejectUnauthorized: false };
    const stranger = { cert: certPem, key: keyPem, ALPNProtocols: [raftProtocol] };
    for (const servername of ['to-1.from-2.muster', 'to-1.from-1.muster']) {
      const socket = connectTls({ ...options, ...stranger, servername });
      let received = 0;
      socket.on('data', (chunk: Buffer) => (received += chunk.length));
      socket.on('error', () => undefined);
      await new Promise((resolve) => socket.once('close', resolve));
      assert.equal(received, 0);
    }
    const connection = await firstNode(cluster).connect();
    assert.deepEqual((await connection.query('SELECT 1', [], deadline())).rows, [[1]]);
  });

  it('trusts keys whose certificates have expired', async () => {
    cluster = await startEngineCluster(2, { issuedAtMs: Date.parse('1990-01-01') });
    const leader = await formCluster(cluster);
    const nodes = await leader.cluster(deadline());
    assert.deepEqual(nodes.map(({ id, address, role }) => `${id} ${address} ${role}`).toSorted(), [
      '1 member:1 voter',
      '2 member:2 voter',
    ]);
  });

  it('disconnects a member as soon as it is removed from the member directory', async () => {
    cluster = await startEngineCluster(2);
    const leader = await formCluster(cluster);
    await leader.exec('CREATE TABLE t(a)', [], deadline());
    const [first] = cluster.nodes;
    first?.engine.updatePeers(cluster.peers.slice(0, 1));
    await assert.rejects(leader.exec('INSERT INTO t VALUES(1)', [], AbortSignal.timeout(2_000)));
  });

  it('reopens streams that hang without being closed', async () => {
    const proxies: HoldingProxy[] = [];
    try {
      cluster = await startEngineCluster(2, {
        async publish(port) {
          const proxy = await startHoldingProxy(port);
          proxies.push(proxy);
          return proxy.address;
        },
      });
      await (await formCluster(cluster)).exec('CREATE TABLE t(a)', [], deadline());
      for (const proxy of proxies) proxy.hold();
      await elapse(1_000, 'fault');
      for (const proxy of proxies) proxy.release();
      const { nodes } = cluster;
      await eventually(async () => {
        const leader = await connectToLeader(nodes);
        await leader.exec('INSERT INTO t VALUES(1)', [], AbortSignal.timeout(2_000));
      });
    } finally {
      for (const proxy of proxies) proxy.close();
    }
  });

  it('answers concurrent requests, and drops one that is aborted in the queue', async () => {
    cluster = await startEngineCluster(1);
    const connection = await firstNode(cluster).connect();
    const gaveUp = new AbortController();
    const answers = [1, 2, 3].map((value) => connection.query(`SELECT ${value}`, [], deadline()));
    const dropped = assert.rejects(connection.leader(gaveUp.signal), /nobody waits/);
    gaveUp.abort(new Error('nobody waits'));
    await dropped;
    const results = await Promise.all(answers);
    assert.deepEqual(
      results.map(({ rows }) => rows[0]?.[0]),
      [1, 2, 3],
    );
    assert.equal(connection.closed, false);
  });

  it('recovers from a snapshot and the log after it', async () => {
    cluster = await startEngineCluster(1);
    const node = firstNode(cluster);
    const connection = await node.connect();
    await connection.exec('CREATE TABLE t(a)', [], deadline());
    for (let row = 0; row < 600; row += 1) await connection.exec('INSERT INTO t VALUES(1)', [], deadline());
    await eventually(() => {
      const names = readdirSync(node.directory);
      assert.ok(
        names.some((name) => /^snapshot-\d+-\d+-\d+$/.test(name)),
        'no snapshot yet',
      );
      return Promise.resolve();
    });
    await connection.exec('INSERT INTO t VALUES(2)', [], deadline());
    const count = 'SELECT count(*) FROM t';
    const before = await connection.query(count, [], deadline());
    killHelper(node);
    const again = await eventually(() => node.connect());
    assert.deepEqual(await eventually(() => again.query(count, [], deadline())), before);
  });

  it('dumps a file that SQLite can read', async () => {
    cluster = await startEngineCluster(1);
    const connection = await firstNode(cluster).connect();
    await connection.exec('CREATE TABLE t(a)', [], deadline());
    const files = await connection.dump(deadline());
    assert.deepEqual([...files.keys()], ['muster', 'muster-wal']);
    assert.deepEqual(readTableNames(files), ['t']);
  });
});

function firstNode({ nodes }: EngineCluster): EngineNode {
  const [node] = nodes;
  assert(node);
  return node;
}

async function formCluster(cluster: EngineCluster): Promise<DatabaseConnection> {
  const leader = await firstNode(cluster).connect();
  for (const { id } of cluster.nodes.slice(1)) {
    await leader.addNode(id, `member:${id}`, deadline());
    await leader.assignRole(id, 'voter', deadline());
  }
  return leader;
}

async function connectToLeader(nodes: readonly EngineNode[]): Promise<DatabaseConnection> {
  for (const node of nodes) {
    const connection = await node.connect();
    try {
      await connection.query('SELECT 1', [], deadline());
      return connection;
    } catch (error) {
      connection.close();
      if (!isNotLeader(error)) throw error;
    }
  }
  throw new Error('none of them leads');
}

function killHelper({ engine }: EngineNode): void {
  assert(engine.pid !== undefined);
  process.kill(engine.pid, 'SIGKILL');
}

function eventually<T>(attempt: () => Promise<T>): Promise<T> {
  return retry(attempt, 15_000, 50);
}

/** Reads a dump as SQLite itself would: the file and its write-ahead log side by side. */
function readTableNames(files: ReadonlyMap<string, Uint8Array>): unknown[] {
  const directory = mkdtempSync(path.join(tmpdir(), 'muster-dump-'));
  try {
    for (const [name, content] of files) writeFileSync(path.join(directory, name), content);
    const database = new DatabaseSync(path.join(directory, 'muster'));
    const rows = database.prepare("SELECT name FROM sqlite_schema WHERE type = 'table'").all();
    database.close();
    return rows.map(({ name }) => name);
  } finally {
    rmSync(directory, { recursive: true });
  }
}

function plain(value: unknown): unknown {
  return value instanceof Uint8Array ? [...value] : value;
}
