import assert from 'node:assert/strict';
import { rotateAuthority, type RotateFlags } from '../../../src/cli/cluster/rotate-authority.ts';
import { UsageError } from '../../../src/base/usage-error.ts';

describe('cli: muster cluster rotate-authority', () => {
  const wrong: readonly (readonly [RotateFlags, RegExp])[] = [
    [{ now: true, cancel: true }, /^--now and --cancel cannot be used together$/],
    [{ endIn: '1d', now: true }, /^--end-in and --now cannot be used together$/],
    [{ endIn: 'soon' }, /^--end-in: "soon" is not a duration: write numbers with the units/],
    [{ endIn: '' }, /^--end-in: the old CA must expire within a year; write for example "30d"$/],
    [{ endIn: '2y' }, /within a year/],
    [{ endIn: '30d', kubeconfig: '/nowhere' }, /^cannot use the kubeconfig \/nowhere$/],
  ];
  for (const [flags, want] of wrong) {
    it(`refuses ${JSON.stringify(flags)}`, async () => {
      await assert.rejects(rotateAuthority(flags), (error: unknown) => {
        assert(error instanceof UsageError);
        assert.match(error.message, want);
        return true;
      });
    });
  }
});
