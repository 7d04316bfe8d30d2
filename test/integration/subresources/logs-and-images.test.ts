import assert from 'node:assert/strict';
import { appendFileSync, mkdirSync, mkdtempSync, rmSync, utimesSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { systemClock as clock } from '../../../src/base/clock.ts';
import { ConsoleLogs } from '../../../src/hostagent/instance/backend/console-log/console-logs.ts';
import { readLog } from '../../../src/hostagent/instance/backend/console-log/read-log.ts';
import type { InstanceDriver } from '../../../src/hostagent/instance/driver.ts';
import { createImageContent } from '../../../src/subresources/image-content.ts';
import { createInstanceSubresources } from '../../../src/subresources/instance-subresources.ts';
import { MemberConnections } from '../../../src/subresources/member-connections.ts';
import { createUsageReader } from '../../../src/subresources/read-usage.ts';
import { musterPath, startWebBench, type WebBench } from '../../support/apiserver/web-bench.ts';

const instances = `${musterPath}/namespaces/default/instances`;
const images = `${musterPath}/namespaces/default/images`;
const lines = 'one\ntwo\n';

describe('subresources: a part of a log or of an image', function () {
  this.timeout(60_000);
  let bench: WebBench;
  let directory = '';

  before(async () => {
    directory = mkdtempSync(join(tmpdir(), 'muster-logs-'));
    mkdirSync(join(directory, 'default_web'));
    const logs = new ConsoleLogs({ directory, clock });
    const file = join(directory, 'default_web/console.log');
    appendFileSync(file, 'one\n');
    utimesSync(file, 0, new Date('2020-01-01T00:00:00Z'));
    await logs.read('default_web');
    appendFileSync(file, 'two\n');
    const held = { uid: '' };
    const driver = {
      observe: (name) =>
        Promise.resolve({ name, uid: held.uid, epoch: 1, state: 'Running', isFrozen: false }),
      log: (name, options, signal) => Promise.resolve(readLog({ logs, clock }, name, options, signal)),
    } as Partial<InstanceDriver> as InstanceDriver; // all that logs ask of it
    const member = { memberName: 'member-1', clock, find: () => undefined };
    const surroundings = {
      peers: { findByName: () => undefined },
      isOffline: () => false,
      connections: new MemberConnections({ server: '', caPem: '' }),
    };
    const open = (_digest: string, fromBytes = 0) =>
      Promise.resolve({
        stream: Readable.from([Buffer.from(lines.slice(fromBytes))]),
        sizeBytes: lines.length,
      });
    const subresources = [
      createImageContent({ ...member, imageStore: { open }, uploads: { offer: () => assert.fail() } }),
      ...createInstanceSubresources({
        ...member,
        usage: createUsageReader(member),
        events: { record: () => undefined },
        find: () => ({ driver, ...surroundings }),
      }),
    ];
    bench = await startWebBench({ subresources });
    const make = async (path: string, kind: string, spec: object, status: object): Promise<string> => {
      const object = { apiVersion: 'muster.dev/v1alpha1', kind, metadata: { name: 'web' }, spec };
      const { body } = await bench.admin.send('POST', path, object);
      await bench.admin.send(
        'PATCH',
        `${path}/web/status`,
        { status },
        { 'content-type': 'application/merge-patch+json' },
      );
      return body.metadata.uid;
    };
    await make(
      images,
      'Image',
      { source: { file: 'web.tar', member: 'member-1' } },
      { digest: `sha256:${'a'.repeat(64)}`, sizeBytes: lines.length },
    );
    held.uid = await make(instances, 'Instance', { image: 'web' }, { member: 'member-1' });
  });
  after(() => bench.close().then(() => rmSync(directory, { recursive: true })));

  const cases = [
    { query: 'previous=false', status: 200, text: /^one\ntwo\n$/ },
    { query: 'limitBytes=5', status: 200, text: /^one\nt$/ },
    { query: 'limitBytes=8&follow=true', status: 200, text: /^one\ntwo\n$/ },
    { query: 'limitBytes=27&timestamps=true', status: 200, text: /^\S{24} on$/ },
    { query: 'limitBytes=0', status: 400, text: /limitBytes must be a number of at least 1/ },
    { query: 'previous=true', status: 400, text: /previous is not supported/ },
    { query: 'sinceSeconds=3600', status: 200, text: /^two\n$/ },
    { query: 'sinceSeconds=3600&follow=true&limitBytes=3', status: 200, text: /^two$/ },
    { query: 'sinceSeconds=999999999999999', status: 200, text: /^one\ntwo\n$/ },
    { query: 'sinceTime=2020-01-01T00:00:01Z', status: 200, text: /^two\n$/ },
    {
      query: 'sinceTime=2020-01-01T01:00:00%2B01:00&timestamps=true',
      status: 200,
      text: /^2020-01-01T00:00:00.000Z one\n\S{24} two\n$/,
    },
    { query: 'sinceTime=2999-01-01T00:00:00Z', status: 200, text: /^$/ },
    { query: 'sinceSeconds=0', status: 400, text: /sinceSeconds must be a number of at least 1/ },
    { query: 'sinceTime=2020', status: 400, text: /sinceTime must be a time such as/ },
    { query: 'sinceTime=2020-13-01T00:00:00Z', status: 400, text: /sinceTime must be a time such as/ },
    { query: 'sinceTime=2020-02-31T00:00:00Z', status: 400, text: /sinceTime must be a time such as/ },
    { query: 'sinceSeconds=1&sinceTime=2020-01-01T00:00:00Z', status: 400, text: /at most one of/ },
  ];
  for (const { query, status, text } of cases) {
    it(`answers ${status} to log?${query}`, async () => {
      const answer = await bench.admin.send('GET', `${instances}/web/log?${query}`);
      assert.equal(answer.code, status);
      assert.match(answer.text, text);
    });
  }

  for (const [range, ...want] of [
    ['bytes=4-', 206, 'bytes 4-7/8', 'two\n'],
    ['bytes=8-', 200, undefined, lines],
    ['bytes=1-2', 200, undefined, lines],
  ] as const) {
    it(`answers ${want[0]} to the content of an image with the range ${range}`, async () => {
      const { code, headers, text } = await bench.admin.send('GET', `${images}/web/content`, undefined, {
        range,
      });
      assert.deepEqual([code, headers['content-range'], text], want);
    });
  }
});
