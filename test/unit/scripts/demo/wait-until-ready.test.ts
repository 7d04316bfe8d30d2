import assert from 'node:assert/strict';
import { waitFor } from '../../../../scripts/demo/wait-until-ready.ts';

describe('scripts/demo/wait-until-ready', () => {
  it('stops polling once it is interrupted', async () => {
    const interrupt = new AbortController();
    const look = () => {
      const result = interrupt.signal.aborted ? 'looked again' : undefined;
      interrupt.abort();
      return Promise.resolve({ result, obstacles: [] });
    };
    await assert.rejects(
      waitFor(() => undefined, interrupt.signal, look),
      { name: 'AbortError' },
    );
  });
});
