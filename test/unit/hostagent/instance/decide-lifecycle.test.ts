import assert from 'node:assert/strict';
import type { Instance, InstanceSpec, InstanceStatus } from '../../../../src/api/generated/instance.ts';
import { autostartAnnotation, shouldRun } from '../../../../src/api/instance/should-run.ts';
import {
  decideLifecycle,
  type LifecycleFacts,
} from '../../../../src/hostagent/instance/start/decide-lifecycle.ts';

interface Case extends Partial<Pick<LifecycleFacts, 'isOnHold' | 'state'>> {
  readonly spec: InstanceSpec;
  readonly status?: InstanceStatus;
  readonly annotations?: Record<string, string>;
}

const rebooted = { hostBoot: { id: 'earlier', epoch: 1 } };
const moved = { hostBoot: { id: 'elsewhere', epoch: 0 } };
const evacuated = { evacuation: { from: 'n1', epoch: 1, hold: 'Stop' } } as const;
const manual = { boot: { autostart: false } };
const always = { boot: { autostart: true }, running: false };
const keptDown = { autostart: { running: false, bootID: 'now' } };
const ephemeral = { ephemeral: true };
const started = { ephemeral: 'Started' } as const;

const cases: Readonly<Record<string, readonly [Case, 'ends' | 'rests' | 'runs']>> = {
  'autostart false, at its launch': [{ spec: manual }, 'runs'],
  'autostart false, after a boot': [{ spec: manual, status: rebooted }, 'rests'],
  'autostart false, after a move': [{ spec: manual, status: moved }, 'runs'],
  'autostart false, running under a restored status': [
    { spec: manual, status: rebooted, state: 'Running' },
    'runs',
  ],
  'autostart false, started again': [
    { spec: manual, status: keptDown, annotations: { [autostartAnnotation]: 'now' } },
    'runs',
  ],
  'autostart false, started in an earlier boot': [
    { spec: manual, status: rebooted, annotations: { [autostartAnnotation]: 'earlier' } },
    'rests',
  ],
  'autostart unset after it had an effect': [{ spec: {}, status: keptDown }, 'rests'],
  'autostart true, stopped in this boot': [{ spec: always }, 'rests'],
  'autostart true, after a boot': [{ spec: always, status: rebooted }, 'runs'],
  'autostart true, on an evacuated member': [
    { spec: always, status: { ...rebooted, ...evacuated } },
    'rests',
  ],
  'autostart true, in a standby namespace': [{ spec: always, status: rebooted, isOnHold: true }, 'rests'],
  'autostart true, protected from start': [
    { spec: { ...always, security: { protectedFromStart: true } }, status: rebooted },
    'rests',
  ],
  'ephemeral, never started': [{ spec: { ...ephemeral, running: false } }, 'rests'],
  'ephemeral, stopped': [{ spec: { ...ephemeral, running: false }, status: started }, 'ends'],
  'ephemeral, exited at once': [{ spec: ephemeral, state: 'Exited' }, 'ends'],
  'ephemeral, after a boot': [{ spec: ephemeral, status: { ...started, ...rebooted } }, 'ends'],
  'ephemeral, in a restart': [{ spec: ephemeral, status: started }, 'runs'],
  'ephemeral, after a move': [{ spec: ephemeral, status: { ...started, ...moved } }, 'runs'],
  'ephemeral, after a boot in an evacuation': [
    { spec: ephemeral, status: { ...started, ...rebooted, ...evacuated } },
    'runs',
  ],
  'ephemeral, in a transfer': [
    { spec: { ...ephemeral, hold: 'run' }, status: started, isOnHold: true },
    'rests',
  ],
  'ephemeral, stopped with its memory': [
    { spec: { ...ephemeral, running: false, statefulStop: true }, status: started },
    'rests',
  ],
  'ephemeral, protected from deletion': [
    { spec: { ...ephemeral, security: { protectedFromDeletion: true } }, state: 'Exited' },
    'runs',
  ],
};

describe('decideLifecycle', () => {
  for (const [name, [given, want]] of Object.entries(cases)) {
    it(`${name}: ${want}`, () => {
      const { spec, status, annotations = {}, state = 'Stopped', isOnHold = false } = given;
      const settings = { boot: spec.boot ?? {}, security: spec.security ?? {} };
      const apply = (one: Instance): Instance => ({
        ...one,
        status: { ...one.status, ...decideLifecycle(one, { settings, bootId: 'now', state, isOnHold }) },
      });
      const after = apply({
        apiVersion: 'muster.dev/v1alpha1',
        kind: 'Instance',
        metadata: { name: 'web', annotations },
        spec,
        status: { epoch: 1, ...status },
      });
      const outcome = shouldRun(after) ? 'runs' : 'rests';
      assert.equal(after.status?.ephemeral === 'Ended' ? 'ends' : outcome, want);
      assert.deepEqual(apply(after), after);
    });
  }
});
