import assert from 'node:assert/strict';
import { PassThrough, Readable } from 'node:stream';
import type { InstanceStatus } from '../../../src/api/generated/instance.ts';
import type { SubresourceRequest } from '../../../src/apiserver/subresources/streamed-subresource.ts';
import type { InstanceDriver } from '../../../src/hostagent/instance/driver.ts';
import { serveFiles } from '../../../src/subresources/serve-files.ts';
import { buildInstance } from '../../support/build-objects.ts';

const here = { member: 'n1', epoch: 1 };

/** Writes a file into an instance that has this status when the last byte has come. */
async function push(status: InstanceStatus): Promise<void> {
  const streams = { stdin: new PassThrough(), stdout: new PassThrough(), stderr: new PassThrough() };
  const driver = {
    observe: () => Promise.resolve({ uid: 'u', state: 'Stopped' }),
    files: () => Promise.resolve({ ...streams, ended: Promise.resolve(0) }),
  };
  const asked = {
    verb: 'update',
    query: new URLSearchParams({ path: '/etc/motd' }),
    object: buildInstance('web', { uid: 'u', status: here }),
    readAgain: () => Promise.resolve(buildInstance('web', { uid: 'u', status })),
    request: Readable.from(['hello']),
    response: { setHeader: () => undefined, end: () => undefined },
    signal: new AbortController().signal,
  };
  await serveFiles(asked as unknown as SubresourceRequest, driver as unknown as InstanceDriver);
}

describe('subresources: a file that is pushed', () => {
  const move = { to: 'n2', reason: 'Requested' } as const;

  it('is acknowledged before the final sync of an instance move begins', () =>
    push({ ...here, move: { ...move, phase: 'Copying' } }));

  it('is not acknowledged once the final sync of an instance move has begun', () =>
    assert.rejects(push({ ...here, move: { ...move, phase: 'Finishing' } }), /moved during the request/));

  it('is not acknowledged if the instance has moved to another member', () =>
    assert.rejects(push({ member: 'n2', epoch: 2 }), /moved during the request/));
});
