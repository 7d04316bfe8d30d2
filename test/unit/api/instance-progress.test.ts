import assert from 'node:assert/strict';

import { evaluateStartStopProgress } from '../../../src/api/instance/instance-progress.ts';
import { buildCondition, buildInstance } from '../../support/build-objects.ts';

describe('api/instance/instance-progress: a start or stop', () => {
  for (const [asked, running, want] of [
    [true, true, /^done$/],
    [false, false, /^done$/],
    [false, true, /another client has started it again/],
    [true, false, /another client has stopped it again/],
  ] as const)
    it(`evaluates a request for running=${asked} on an instance that is Ready with running=${running}`, () => {
      const instance = buildInstance('web', {
        spec: { running },
        status: { observedGeneration: 9, conditions: [buildCondition('Ready')] },
      });
      const progress = evaluateStartStopProgress(instance, asked);
      assert.match(
        progress.kind === 'waiting' && progress.isStalled ? progress.message : progress.kind,
        want,
      );
    });

  it('is done for an instance that its host has started at boot, although its spec says stopped', () => {
    const status = {
      observedGeneration: 9,
      autostart: { running: true, bootID: 'b' },
      conditions: [buildCondition('Ready')],
    };
    assert.equal(
      evaluateStartStopProgress(buildInstance('web', { spec: { running: false }, status }), true).kind,
      'done',
    );
  });
});
