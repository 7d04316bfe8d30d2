import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { systemClock as clock } from '../../../src/base/clock.ts';
import type { InstanceDriver } from '../../../src/hostagent/instance/driver.ts';
import { createSimSessions } from '../../../src/hostagent/instance/sim/sim-sessions.ts';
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

  before(async () => {
    const held = { uid: '' };
    const driver = {
      observe: (name) =>
        Promise.resolve({ name, uid: held.uid, epoch: 1, state: 'Running', isFrozen: false }),
      async log(name, options, signal) {
        const session = await createSimSessions(() => 'Ready').log(name, options, signal);
        async function* write(): AsyncGenerator<Buffer> {
          yield Buffer.from(lines);
          if (options.isFollowed) await new Promise((resolve) => signal.addEventListener('abort', resolve));
        }
        return { ...session, stdout: Readable.from(write()) };
      },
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
        ...{ ...member, usage: createUsageReader(member) },
        ...{ events: { record: () => undefined }, find: () => ({ driver, ...surroundings }) },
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
  after(() => bench.close());

  const cases = [
    { query: 'previous=false', status: 200, text: /^one\ntwo\n$/ },
    { query: 'limitBytes=5', status: 200, text: /^one\nt$/ },
    { query: 'limitBytes=8&follow=true', status: 200, text: /^one\ntwo\n$/ },
    { query: 'limitBytes=27&timestamps=true', status: 200, text: /^\S{24} on$/ },
    { query: 'limitBytes=0', status: 400, text: /limitBytes must be a number of at least 1/ },
    { query: 'previous=true', status: 400, text: /previous is not supported/ },
    { query: 'sinceSeconds=60', status: 400, text: /sinceSeconds is not supported/ },
    { query: 'sinceTime=2026-01-01T00:00:00Z', status: 400, text: /sinceTime is not supported/ },
    {
      query: 'sinceSeconds=60&follow=true&limitBytes=3',
      status: 200,
      text: /^one$/,
      warning: /^299 - "sinceSeconds is not supported/,
    },
  ];
  for (const { query, status, text, warning = /^$/ } of cases) {
    it(`answers ${status} to log?${query}`, async () => {
      const answer = await bench.admin.send('GET', `${instances}/web/log?${query}`);
      assert.equal(answer.code, status);
      assert.match(answer.text, text);
      assert.match(String(answer.headers.warning ?? ''), warning);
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
