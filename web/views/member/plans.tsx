import { useSignal } from '@preact/signals';
import type { ComponentChildren } from 'preact';

import { findCondition } from '../../../src/api/conditions.ts';
import { isMemberIn } from '../../../src/api/cluster/member-state.ts';
import type {
  MaintenanceReviewSpec,
  MaintenanceReviewStatus,
} from '../../../src/api/generated/maintenance-review.ts';
import type { Member } from '../../../src/api/generated/member.ts';
import { instances, members } from '../../../src/api/generated/resources.ts';
import { forceRemovalAnnotation } from '../../../src/api/names.ts';
import { parseKey } from '../../../src/api/resource.ts';
import { navigate } from '../../api/address.ts';
import { describeError } from '../../api/request.ts';
import { findObstacle } from '../../api/rights.ts';
import { getObject } from '../../api/objects.ts';
import { profilesInNamespaceOf } from '../../api/relations.ts';
import { expandWithExistingProfiles } from '../../../src/api/instance/expand-instance.ts';
import { toDelete, toPatch } from '../../model/writes.ts';
import { approve, askToWrite, commit } from '../../objects/commit.tsx';
import { linkToList } from '../../model/links.ts';
import { capitalize, count } from '../../model/words.ts';
import { Button, Command } from '../../widgets/button.tsx';
import { Loading } from '../../widgets/lazy.tsx';
import { Ago, Card, Facts, Notice, ObjectLink, SmallTable } from '../../widgets/parts.tsx';
import { planFor } from './review.ts';

type Entries = NonNullable<MaintenanceReviewStatus['instances']>;

const deeds: Readonly<Record<Entries[number]['action'], string>> = {
  Delete: 'Lost',
  Down: 'Stays down',
  Heal: 'Restarts',
  Kill: 'Force-stops',
  Move: 'Moves',
  Save: 'Stops statefully',
  Start: 'Starts',
  Stay: 'Stays',
  Stop: 'Stops',
};

function describeMove(key: string): string | undefined {
  const { name, namespace } = parseKey(key);
  const instance = getObject(instances, name, namespace);
  if (instance === undefined) return undefined;
  if (instance.status?.pid === undefined) return 'It is not running.';
  return expandWithExistingProfiles(instance, profilesInNamespaceOf(instance)).migration?.stateful === true
    ? 'It keeps running if a live move is possible.'
    : 'It is stopped for the last copy, and then restarted.';
}

function describeDisk({ copiedAt, disk }: Pick<Entries[number], 'copiedAt' | 'disk'>): ComponentChildren {
  if (disk === 'Standby')
    return (
      <>
        From its standby copy, made <Ago at={copiedAt} />
      </>
    );
  const sources = {
    Shared: 'its shared disk',
    Source: 'the source of its move',
    Image: 'its image, with a new disk',
  };
  return disk && `From ${sources[disk]}`;
}

function Loss({ loss }: { readonly loss: NonNullable<MaintenanceReviewStatus['loss']> }) {
  const { forwards = [], keepRunning, unmet = [] } = loss;
  return (
    <>
      {unmet.length > 0 && <Notice tone="bad">Must survive, and would not: {unmet.join(', ')}.</Notice>}
      <Facts
        facts={[
          ['Keep running', count(keepRunning, 'instance')],
          ['Forwards without a target', forwards.join(', ')],
        ]}
      />
    </>
  );
}

function drawBackup(backup: Entries[number]['backup']): ComponentChildren {
  return (
    backup && (
      <>
        {backup.takenAt === undefined ? 'None' : <Ago at={backup.takenAt} />}
        {backup.problem !== undefined && <p class="second-line">{capitalize(backup.problem)}</p>}
      </>
    )
  );
}

function PlanTable({ entries }: { readonly entries: Entries }) {
  const hasBackups = entries.some(({ backup }) => backup !== undefined);
  return (
    <SmallTable
      heads={['Instance', 'Action', 'Details', ...(hasBackups ? ['Newest backup'] : [])]}
      rows={entries.map(({ name, action, to, message, ...entry }) => [
        <ObjectLink to={{ resource: instances, ...parseKey(name) }}>{name}</ObjectLink>,
        deeds[action] + (to === undefined ? '' : ` ${action === 'Move' ? 'to' : 'on'} ${to}`),
        message ?? (action === 'Move' ? describeMove(name) : describeDisk(entry)),
        ...(hasBackups ? [drawBackup(entry.backup)] : []),
      ])}
      empty="No instances are affected."
      maxRows={1_000}
    />
  );
}

interface PlanProps {
  readonly title: string;
  readonly spec: MaintenanceReviewSpec;
  readonly command?: string;
  readonly drawButton?: (plan: MaintenanceReviewStatus) => ComponentChildren;
  readonly children?: ComponentChildren;
}

/** The button appears only once the plan has loaded. */
export function Plan({ title, spec, command, drawButton, children }: PlanProps) {
  const { value: plan, error } = planFor(spec);
  const problems = [plan?.quorumProblem, ...(plan?.obstacles ?? [])].filter((one) => one !== undefined);
  return (
    <Card title={title} more={plan && drawButton?.(plan)}>
      {children}
      {error !== undefined && <Notice tone="bad">{capitalize(describeError(error))}</Notice>}
      {plan === undefined && error === undefined && <Loading />}
      {plan !== undefined && <p>{capitalize(findCondition(plan, 'Ready')?.message ?? '')}.</p>}
      {problems.map((problem) => (
        <Notice tone="warn">{capitalize(problem)}.</Notice>
      ))}
      {plan?.loss !== undefined && <Loss loss={plan.loss} />}
      {plan !== undefined && <PlanTable entries={plan.instances ?? []} />}
      {command !== undefined && <Command text={command} />}
    </Card>
  );
}

const modes = {
  auto: 'Per-instance setting',
  migrate: 'Move all',
  stop: 'Stop all',
  'force-stop': 'Force stop all',
} as const;
const noOptions = { mode: null, ignoreQuorum: null, ignoreBudgets: null, skipReturn: null, remove: null };

function isUnderWay({ metadata, spec, status = {} }: Member): boolean {
  if (isMemberIn({ status }, 'Evacuating', 'Restoring')) return true;
  const isJustAsked = (spec.evacuated === true) !== isMemberIn({ status }, 'Evacuated');
  return isJustAsked && status.observedGeneration !== metadata.generation;
}

function Evacuated({ member: { metadata, spec } }: { readonly member: Member }) {
  const asked = { action: 'Evacuate', member: metadata.name, mode: spec.evacuation?.mode } as const;
  const obstacles = planFor(asked).value?.obstacles ?? [];
  return obstacles.length === 0 ? (
    <Notice tone="good">{metadata.name} is evacuated. You can power off its host.</Notice>
  ) : (
    <Notice tone="warn">
      {metadata.name} is evacuated, but instances are down or left behind: {obstacles.join('; ')}.
    </Notice>
  );
}

/** Shows the evacuation plan, then its progress, then the plan for the restore. */
export function Maintenance({ member }: { readonly member: Member }) {
  const mode = useSignal<keyof typeof modes>('auto');
  const { metadata, spec, status = {} } = member;
  const { name } = metadata;
  const whyNot = findObstacle({ verb: 'patch', resource: members, name });
  const write = (evacuated: true | null, options: object) => () =>
    commit(toPatch(members, member, { spec: { evacuated, evacuation: { ...noOptions, ...options } } }), {
      verb: evacuated === null ? 'Restore' : 'Evacuate',
    });
  if (isUnderWay(member)) {
    const stop = <Button label="Abort" whyNot={whyNot} onPress={write(null, { skipReturn: true })} />;
    return (
      <Card title={`${spec.evacuated === true ? 'Evacuating' : 'Restoring'} ${name}`} more={stop}>
        <p role="status">
          {count(status.evacuation?.remaining ?? 0, 'instance')} remaining. You can leave this page.
        </p>
        <PlanTable entries={status.evacuation?.instances ?? []} />
      </Card>
    );
  }
  if (spec.evacuated === true)
    return (
      <Plan
        title={`Plan to restore ${name}`}
        spec={{ action: 'Restore', member: name }}
        command={`muster cluster restore ${name}`}
        drawButton={() => (
          <Button label={`Restore ${name}`} look="primary" whyNot={whyNot} onPress={write(null, {})} />
        )}
      >
        <Evacuated member={member} />
      </Plan>
    );
  const chosen = mode.value === 'auto' ? {} : { mode: mode.value };
  return (
    <Plan
      title={`Plan to evacuate ${name}`}
      spec={{ action: 'Evacuate', member: name, ...chosen }}
      command={`muster cluster evacuate ${name}${mode.value === 'auto' ? '' : ` --action ${mode.value}`}`}
      drawButton={({ quorumProblem }) => (
        <Button
          label={`Evacuate ${name}`}
          look="primary"
          whyNot={whyNot ?? quorumProblem}
          onPress={write(true, chosen)}
        />
      )}
    >
      <label class="inline">
        {' '}
        Evacuation mode
        <select
          value={mode.value}
          onInput={
            ({ currentTarget }) => (mode.value = currentTarget.value as keyof typeof modes) /* an option */
          }
        >
          {Object.entries(modes).map(([value, label]) => (
            <option value={value}>{label}</option>
          ))}
        </select>
      </label>
    </Plan>
  );
}

export function Removal({ member }: { readonly member: Member }) {
  const { name } = member.metadata;
  const confirm = (obstacles: readonly string[]): void => {
    // Without obstacles, this removes the annotation, which an interrupted forced removal may have left.
    const annotations = { [forceRemovalAnnotation]: obstacles.length > 0 ? 'true' : null };
    const isMarking =
      obstacles.length > 0 || member.metadata.annotations?.[forceRemovalAnnotation] !== undefined;
    const writes = [
      ...(isMarking ? [toPatch(members, member, { metadata: { annotations } })] : []),
      toDelete(members, member),
    ];
    askToWrite({
      writes,
      title: `Remove ${name}?`,
      text:
        obstacles.length > 0
          ? `Forced removal loses all data stored only on this member: ${obstacles.join('; ')}.`
          : 'The host cleans up its cluster state, and can rejoin with a new token.',
      mustBe: name,
      confirm: 'Remove',
      isDanger: true,
      async run(intent) {
        const send = await approve(writes, intent);
        for (const write of writes) await send(write);
        navigate(linkToList(members));
      },
    });
  };
  return (
    <Plan
      title={`Plan to remove ${name}`}
      spec={{ action: 'Remove', member: name }}
      command={`muster cluster remove ${name}`}
      drawButton={({ obstacles = [], quorumProblem }) => (
        <Button
          label={obstacles.length > 0 ? `Force remove ${name}` : `Remove ${name}`}
          look="danger"
          whyNot={findObstacle({ verb: 'delete', resource: members, name }) ?? quorumProblem}
          onPress={() => confirm(obstacles)}
        />
      )}
    />
  );
}
