import assert from 'node:assert/strict';
import type { Call, Caller, StartOperationOptions } from '../../../src/lxd-api/call.ts';
import { Operations } from '../../../src/lxd-api/operations.ts';
import { FakeClock } from '../../support/fake-clock.ts';

const caller = { name: 'lxd-laptop', uid: '1', groups: [] } as unknown as Caller;
const call = { caller, namespace: 'web', lasting: new AbortController().signal } as Call;
const order: StartOperationOptions = { description: 'Executing command', run: () => Promise.resolve() };
const large = { ...order, metadata: { environment: { TEXT: 'x'.repeat(100_000) } } };

describe("LXD's API: operations", () => {
  let operations: Operations;
  beforeEach(() => {
    operations = new Operations(new FakeClock(), 'n1');
  });

  it('hides an operation from other users, and from a later Identity of the same name', () => {
    const { id } = operations.start(call, order).shown;
    assert.notEqual(operations.find(caller, id), undefined);
    for (const other of [{ name: 'lxd-other' }, { uid: '2' }, { uid: undefined }]) {
      assert.equal(operations.find({ ...caller, ...other }, id), undefined);
      assert.deepEqual(operations.list({ ...caller, ...other }), []);
    }
  });

  it('keeps only the result of a finished operation', async () => {
    const running = operations.start(call, { ...order, connect: () => Promise.resolve() });
    await running.finished;
    const kept = operations.find(caller, running.shown.id);
    assert.equal(kept?.shown.status, 'Success');
    assert.equal(kept.connect, undefined);
    assert.notEqual(kept.cancel, running.cancel);
  });

  it('limits running operations by their size', async () => {
    const started = Array.from({ length: 40 }, () => operations.start(call, large).finished);
    assert.throws(() => operations.start(call, large), /too many running operations/);
    await Promise.all(started);
    await operations.start(call, large).finished;
  });

  it('limits finished operations by their size', async () => {
    for (let count = 0; count < 210; count += 1) await operations.start(call, large).finished;
    assert.equal(operations.list(caller).length, 200);
  });

  it("keeps a project's result while another finishes more operations than are kept", async () => {
    const own = operations.start({ ...call, namespace: 'blue' }, order);
    await own.finished;
    for (let count = 0; count < 210; count += 1) await operations.start(call, large).finished;
    assert.equal(operations.find(caller, own.shown.id)?.shown.status, 'Success');
  });
});
