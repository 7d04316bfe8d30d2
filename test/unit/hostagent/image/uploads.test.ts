import assert from 'node:assert/strict';
import { createUploads } from '../../../../src/hostagent/image/uploads.ts';
import { FakeClock } from '../../../support/fake-clock.ts';

const key = 'default/web';
const source = { description: 'a file', open: () => assert.fail('nobody reads it') };

describe('hostagent/image/uploads', () => {
  it('lets a long upload finish, and refuses a second sender after its wait times out', async () => {
    const clock = new FakeClock();
    const uploads = createUploads(clock);
    const first = uploads.offer(key, source);
    const taken = uploads.take(key);
    await clock.advance(10_000);
    const second = uploads.offer(key, source);
    const both = Promise.all([first, assert.rejects(second, /is not expecting an upload/)]);
    await clock.advance(30_000);
    taken?.settle?.();
    await both;
  });
});
