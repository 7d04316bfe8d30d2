import assert from 'node:assert/strict';
import { apiError } from '../../../src/api/api-error.ts';
import { retryDuringElection } from '../../../src/runtime/retry-during-election.ts';

describe('cli: a request made during a leader election', () => {
  const failingWith = (errors: Error[]) => (): Promise<string> => {
    const error = errors.shift();
    return error === undefined ? Promise.resolve('done') : Promise.reject(error);
  };

  it('is repeated until there is a leader', async () => {
    const errors = [apiError('ServiceUnavailable', 'no leader'), apiError('Timeout', 'unknown')];
    assert.equal(await retryDuringElection(failingWith(errors)), 'done');
  });

  it('is not repeated when it is refused', async () => {
    await assert.rejects(retryDuringElection(failingWith([apiError('Forbidden', 'not yours')])), /not yours/);
  });
});
