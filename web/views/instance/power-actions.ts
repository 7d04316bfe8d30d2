import { CircleStop, OctagonX, Pause, Play, RotateCw } from 'lucide';

import type { Instance } from '../../../src/api/generated/instance.ts';
import { instances, operations } from '../../../src/api/generated/resources.ts';
import { findSpecRejection } from '../../../src/api/instance/instance-progress.ts';
import { buildRunPatch } from '../../../src/api/instance/run-patch.ts';
import { toCreate, toPatch } from '../../model/writes.ts';
import { askToWrite, commitAll } from '../../objects/commit.tsx';
import { commandFor } from '../../objects/actions.tsx';
import { changeAll, nameAll } from '../../objects/change.ts';
import type { Action, Some } from '../../objects/view.ts';
import { report } from '../../widgets/toasts.tsx';
import { buildOperation } from '../../../src/api/operation.ts';
import { shouldRun } from '../../../src/api/instance/should-run.ts';

const usual = { right: { verb: 'patch' }, isForMany: true };

export function whyNotRunning({ status }: Instance): string | undefined {
  if (status?.state === 'Unknown') return `Member ${status.member ?? ''} is not responding.`;
  return status?.state === 'Running' ? undefined : 'The instance is not running.';
}

function whyNoRestart(instance: Instance): string | undefined {
  const problem = findSpecRejection(instance);
  return whyNotRunning(instance) ?? (problem && `The instance might not start again: ${problem}`);
}

function isWantedAwake(instance: Instance): boolean {
  return shouldRun(instance) && instance.spec.frozen !== true;
}

function askToStop(all: Some<Instance>, force: boolean): void {
  const verb = force ? 'Force stop' : 'Stop';
  const patchFor = (one: Instance) => buildRunPatch(one, false, { force });
  askToWrite({
    writes: all.map((one) => toPatch(instances, one, patchFor(one))),
    title: `${verb} ${nameAll(all)}?`,
    text: force && 'Stops without a clean shutdown. Data not yet written to disk is lost.',
    confirm: verb,
    isDanger: force,
    ...commandFor(all, 'muster', 'stop', ...(force ? ['--force'] : [])),
    run: (intent) => changeAll(instances, all, `Stopping ${nameAll(all)}.`, patchFor, intent),
  });
}

export const powerActions: readonly Action<Instance>[] = [
  {
    ...usual,
    label: 'Start',
    icon: Play,
    key: 's',
    isProminent: true,
    applies: (instance) => !isWantedAwake(instance),
    whyNot: ({ spec }) => spec.hold && `The instance is on hold: ${spec.hold}`,
    run: (all) => changeAll(instances, all, `Starting ${nameAll(all)}.`, (one) => buildRunPatch(one, true)),
  },
  {
    ...usual,
    label: 'Stop',
    icon: CircleStop,
    key: 's',
    isProminent: true,
    applies: isWantedAwake,
    run: (all) => askToStop(all, false),
  },
  {
    ...usual,
    label: 'Restart',
    icon: RotateCw,
    key: 'r',
    isProminent: true,
    whyNot: whyNoRestart,
    run(all) {
      const writes = all.map((one) => toCreate(operations, buildOperation(one, { action: 'Restart' })));
      askToWrite({
        writes,
        title: `Restart ${nameAll(all)}?`,
        confirm: 'Restart',
        ...commandFor(all, 'muster', 'restart'),
        async run(intent) {
          await commitAll(writes, intent);
          report({ text: `Restarting ${nameAll(all)}.` });
        },
      });
    },
  },
  {
    ...usual,
    label: 'Freeze',
    icon: Pause,
    applies: isWantedAwake,
    whyNot: whyNotRunning,
    run: (all) =>
      changeAll(instances, all, `Freezing ${nameAll(all)}.`, () => ({ spec: { frozen: true } }), {
        verb: 'Freeze',
      }),
  },
  {
    ...usual,
    label: 'Force stop',
    icon: OctagonX,
    applies: ({ status }) => status?.pid !== undefined,
    run: (all) => askToStop(all, true),
  },
];
