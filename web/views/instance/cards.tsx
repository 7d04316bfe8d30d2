import type { ComponentChildren } from 'preact';

import { describeCapture } from '../../../src/api/capture/consistency.ts';
import { findCondition } from '../../../src/api/conditions.ts';
import { instanceProfiles, instanceType } from '../../../src/api/defaults.ts';
import type { Instance } from '../../../src/api/generated/instance.ts';
import { images, members } from '../../../src/api/generated/resources.ts';
import { describeDiskAfterHealing } from '../../../src/api/healing/describe-disk-after-healing.ts';
import { locateStandbyCopy, standbyFreshCondition } from '../../../src/api/healing/standby.ts';
import { valueAt } from '../../../src/base/json-object.ts';
import { profilesInNamespaceOf } from '../../api/relations.ts';
import { formatPath, listFineChanges, type Path } from '../../model/changes.ts';
import { refer } from '../../model/kinds.ts';
import { capitalize, formatValue } from '../../model/words.ts';
import { Ago, Badge, Card, Facts, ObjectLink, SmallTable } from '../../widgets/parts.tsx';
import { UsageCard } from '../usage-card.tsx';

export function InstanceCards({ instance }: { readonly instance: Instance }) {
  const { metadata, spec, status = {} } = instance;
  const { member, addresses = [], startedAt, claim } = status;
  return (
    <>
      <UsageCard object={instance} />
      <Card title="Instance">
        <Facts
          facts={[
            ['Type', capitalize(instanceType(spec)).replace('-', ' ')],
            ['Image', spec.image && <ObjectLink to={refer(images, spec.image, metadata.namespace)} />],
            ['Member', member && <ObjectLink to={refer(members, member)} />],
            [
              'Addresses',
              addresses.length > 0 &&
                addresses.map((one) => (
                  <p>
                    <code>{one.address}</code> <span class="muted">{one.interface}</span>
                  </p>
                )),
            ],
            ['Started', startedAt && <Ago at={startedAt} />],
            ['Claimed by', claim?.holder],
            ['Snapshots', spec.snapshots?.schedule],
            ['Standby copy', drawStandby(instance)],
          ]}
        />
      </Card>
      <Placement instance={instance} />
      <Settings instance={instance} />
    </>
  );
}

/** Shows a copy only if the cluster counts it, and otherwise why it does not. */
function drawStandby({ status }: Instance): ComponentChildren {
  const fresh = findCondition(status, standbyFreshCondition);
  if (fresh?.status !== 'True') return fresh && capitalize(fresh.message);
  const { member, copy } = locateStandbyCopy(status?.standby) ?? {};
  return (
    <>
      on {member} <Ago at={copy?.at} /> ({describeCapture(copy?.capture)})
    </>
  );
}

/** Shows the scheduler's recorded decision, or its last attempt for an instance that is still pending. */
function Placement({ instance: { status = {} } }: { readonly instance: Instance }) {
  const { member, placement, healed, epoch, lastMove } = status;
  const chosen = placement?.member;
  const rows = (placement?.passedOver ?? [])
    .toReversed()
    .map(({ reason, suitable, members: names, count }) => [
      names.join(', ') + (count > names.length ? ` and ${count - names.length} more` : ''),
      <Badge
        standing={suitable ? { tone: 'idle', word: 'Eligible' } : { tone: 'warn', word: 'Ineligible' }}
      />,
      reason,
    ]);
  // A move or a healing records no new decision.
  const isOutdated = member !== undefined && chosen !== undefined && chosen !== member;
  const winner = [
    chosen,
    <Badge standing={{ tone: 'good', word: 'Selected' }} />,
    'meets all requirements and has the highest score',
  ];
  return (
    <Card title={member === undefined ? 'Not scheduled' : `Placement on ${member}`}>
      {healed !== undefined && healed.epoch === epoch ? (
        <p>
          {healed.from} failed, and the instance was {describeDiskAfterHealing(healed)}.
        </p>
      ) : (
        lastMove?.result === 'Moved' && (
          <p>
            Moved here <Ago at={lastMove.endedAt} /> ({lastMove.reason.toLowerCase()}).
          </p>
        )
      )}
      {isOutdated ? (
        <p class="muted">The scheduler had first placed it on {chosen}.</p>
      ) : (
        <SmallTable
          heads={['Member', 'Result', 'Reason']}
          rows={chosen === undefined ? rows : [winner, ...rows]}
          empty={member === undefined ? 'Waiting for the scheduler.' : 'No scheduling decision is recorded.'}
        />
      )}
    </Card>
  );
}

const layeredParts = [
  'resources',
  'boot',
  'security',
  'readiness',
  'migration',
  'linux',
  'raw',
  'snapshots',
  'config',
];

/** Shows each effective limit and device, its source, and the value that it overrides. */
function Settings({ instance }: { readonly instance: Instance }) {
  const layers = [
    { from: 'instance', spec: instance.spec },
    ...instanceProfiles(instance.spec)
      .toReversed()
      .map((name) => ({ from: `profile ${name}`, spec: profilesInNamespaceOf(instance)(name)?.spec })),
  ];
  const paths = layers.flatMap(({ spec }): readonly Path[] => [
    ...layeredParts.flatMap((part) =>
      listFineChanges({}, spec === undefined ? {} : (valueAt(spec, [part]) ?? {})).map(({ path }) => [
        part,
        ...path,
      ]),
    ),
    ...Object.keys(spec?.devices ?? {}).map((name) => ['devices', name]),
  ]);
  const rows = [...new Map(paths.map((path) => [formatPath(path), path]))]
    .sort(([a], [b]) => a.localeCompare(b))
    .map(([name, path]) => {
      const [holding, hidden] = layers
        .map(({ from, spec }) => ({ from, value: valueAt(spec, path) }))
        .filter(({ value }) => value !== undefined);
      return [
        <code>{name.split(/(?<=\.)/).map((part) => [part, <wbr />])}</code>,
        describeSetting(holding?.value),
        <span class="muted">
          {holding?.from}
          {hidden !== undefined && ` (overrides ${describeSetting(hidden.value)} from ${hidden.from})`}
        </span>,
      ];
    });
  return (
    <Card title="Limits and devices" isWide>
      <SmallTable heads={['Setting', 'Value', 'Source']} rows={rows} empty="No limits or devices." />
    </Card>
  );
}

function describeSetting(value: unknown): string {
  const type = valueAt(value, ['type']);
  if (typeof type !== 'string') return formatValue(value);
  const fields = listFineChanges({}, value).filter(({ path }) => path.length > 1);
  return [type, ...fields.map(({ path, after }) => `${path.at(-1) ?? ''} ${formatValue(after)}`)].join(' · ');
}
