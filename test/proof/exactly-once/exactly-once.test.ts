import assert from 'node:assert/strict';

import type { Edit } from '../mutations/mutation.ts';
import { runSeeds } from './run-seeds.ts';

const safeguards: Readonly<Record<string, Edit | readonly Edit[]>> = {
  'the wait for the end of a lease': {
    file: 'src/reconcilers/healing/lease.ts',
    find: 'revokedMs < takeoverWaitMs(lease)',
    replacement: 'false',
  },
  'the check of epoch and member before a start': {
    file: 'src/hostagent/instance/start/start-obstacle.ts',
    find: '!isSamePlacement(stored, current, memberName)',
    replacement: 'false',
  },
  'the self-stop': { file: 'src/hostagent/lease/sim-guard.ts', find: 'kill(name);', replacement: ';' },
  'the host’s word that it holds the lease': {
    file: 'src/reconcilers/healing/lease.ts',
    find: 'isOff || isTrusted',
    replacement: 'true',
  },
  'the wait of a move for its source to stop': [
    {
      file: 'src/reconcilers/instance/move.ts',
      find: "else if (phase === 'Copied')",
      replacement: 'else',
    },
    {
      file: 'src/api/placement/move-phases.ts',
      find: '!mayEnterPhase(writer, move.phase, phase)',
      replacement: 'false',
    },
  ],
};

describe('proof: no instance runs twice, in simulation', () => {
  it('never runs an instance twice over 100 seeds, and ends with all running', async () => {
    const { overlaps, down, healed, moved } = await runSeeds(100);
    assert.deepEqual({ overlaps, down }, { overlaps: [], down: [] });
    assert(healed > 20 && moved > 20, `too little happened: ${healed} healed, ${moved} moved`);
  });

  for (const [name, edit] of Object.entries(safeguards)) {
    it(`detects a violation without ${name}`, async () => {
      assert.notDeepEqual((await runSeeds(1_000, [edit].flat())).overlaps, []);
    });
  }
});
