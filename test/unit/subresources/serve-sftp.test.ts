import assert from 'node:assert/strict';
import type { SubresourceRequest } from '../../../src/apiserver/subresources/streamed-subresource.ts';
import type { InstanceDriver } from '../../../src/hostagent/instance/driver.ts';
import { serveSftp } from '../../../src/subresources/serve-sftp.ts';
import { FakeClock } from '../../support/fake-clock.ts';

describe('subresources: SFTP', () => {
  it('gives no session to a request that was authorized only to delete', async () => {
    const asked = { verb: 'delete', query: new URLSearchParams({ sftp: 'read' }) };
    const driver = { files: () => assert.fail('a session was opened') };
    await assert.rejects(
      serveSftp(asked as unknown as SubresourceRequest, driver as unknown as InstanceDriver, new FakeClock()),
      /cannot be opened with DELETE/,
    );
  });
});
