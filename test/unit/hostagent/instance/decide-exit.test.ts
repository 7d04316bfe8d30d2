import assert from 'node:assert/strict';
import type { InstanceSpec, InstanceStatusExit } from '../../../../src/api/generated/instance.ts';
import { exitAnnotation, shouldRun } from '../../../../src/api/instance/should-run.ts';
import { decideExit, type ExitFacts } from '../../../../src/hostagent/instance/start/decide-lifecycle.ts';

interface Case extends Partial<ExitFacts> {
  readonly before?: InstanceStatusExit;
  readonly ignored?: string;
  readonly spec?: InstanceSpec;
}

const done = { id: '1', code: 0 };
const released = { ...done, released: true };
const next = { id: '2', code: 0 };

const cases: Readonly<Record<string, readonly [Case, InstanceStatusExit | undefined]>> = {
  'a success': [{ seen: done }, done],
  'a failure': [{ seen: { id: '1', code: 3 } }, undefined],
  'an unknown code': [{ seen: { id: '1' } }, undefined],
  'an unknown code, with Never': [{ policy: 'Never', seen: { id: '1' } }, { id: '1' }],
  'the default policy': [{ policy: undefined, seen: done, before: done }, undefined],
  'a boot or a move after the exit': [{ before: done }, done],
  'a boot with autostart': [{ before: done, isAutostarted: true }, released],
  'a start': [{ before: done, seen: done, ignored: '1' }, released],
  'a stop': [{ before: done, seen: done, spec: { running: false } }, released],
  'a start after that stop': [{ before: released, seen: done }, released],
  'the next run': [{ before: released, isRunning: true }, undefined],
  'a run that was too short to be seen': [{ before: released, seen: next, ignored: '1' }, next],
  'such a run that failed': [{ before: released, seen: { id: '2', code: 1 } }, undefined],
};

describe('decideExit', () => {
  for (const [name, [{ before, ignored = '', spec = {}, ...given }, wanted]] of Object.entries(cases)) {
    it(`decides after ${name}`, () => {
      const metadata = { name: 'job', annotations: { [exitAnnotation]: ignored } };
      const withExit = (exit?: InstanceStatusExit) => ({
        apiVersion: '',
        kind: '',
        metadata,
        spec,
        status: { exit },
      });
      const facts: ExitFacts = {
        policy: 'OnFailure',
        seen: undefined,
        isRunning: false,
        isAutostarted: false,
        ...given,
      };
      assert.deepEqual(decideExit(withExit(before), facts), wanted);
      assert.deepEqual(decideExit(withExit(wanted), facts), wanted);
      assert.equal(
        shouldRun(withExit(wanted)),
        (spec.running ?? true) && (wanted === undefined || wanted.released === true),
      );
    });
  }
});
