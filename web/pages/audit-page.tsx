import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';

import { auditEvents, type AuditEntry } from '../../src/api/access/audit.ts';
import { readQuery, setQuery } from '../api/address.ts';
import type { Answer } from '../api/asked.ts';
import { readAudit, type AuditReading } from '../api/audit.ts';
import { namespace } from '../api/namespace.ts';
import { describeError } from '../api/request.ts';
import { may } from '../api/rights.ts';
import { readAuditFilter } from '../model/audit-filter.ts';
import { describeLack } from '../model/rules.ts';
import { capitalize } from '../model/words.ts';
import { Button } from '../widgets/button.tsx';
import { Loading } from '../widgets/lazy.tsx';
import { Ago, Badge, Card, Notice, SmallTable } from '../widgets/parts.tsx';

const texts = { user: 'User', verb: 'Verb', kind: 'Kind', name: 'Name' } as const;
const choices = {
  hours: {
    label: 'Period',
    options: [
      ['', 'Last hour'],
      ['24', 'Last day'],
      ['168', 'Last week'],
    ],
  },
  denied: {
    label: 'Result',
    options: [
      ['', 'Any'],
      ['true', 'Denied'],
    ],
  },
  previews: {
    label: 'Dry runs and plans',
    options: [
      ['', 'Hidden'],
      ['true', 'Shown'],
    ],
  },
} as const;
const failures: Readonly<Record<number, string>> = {
  401: 'Not signed in',
  403: 'Denied',
  404: 'Not found',
  409: 'Conflict',
  422: 'Invalid',
  429: 'Throttled',
};
const hourMs = 3_600_000;

/** The filters are in the URL. The log has no watch, so it is read again on request. */
export function AuditPage() {
  const answer = useSignal<Answer<AuditReading>>({});
  const readings = useSignal(0);
  const { scope, filter } = readAuditFilter(readQuery, namespace.value);
  const hours = Number(readQuery('hours')) || 1;
  const hasPreviews = readQuery('previews') === 'true';
  const right = { verb: 'list', resource: auditEvents, namespace: scope };
  const isAllowed = may(right);
  useEffect(() => {
    if (isAllowed !== true) return undefined;
    let isCurrent = true;
    answer.value = {};
    readAudit(scope, filter, hours * hourMs, hasPreviews).then(
      (value) => isCurrent && (answer.value = { value }),
      (error: unknown) => isCurrent && (answer.value = { error }),
    );
    return () => void (isCurrent = false);
  }, [JSON.stringify(filter), scope, isAllowed, hours, hasPreviews, readings.value]);
  const { value, error }: Answer<AuditReading> =
    isAllowed === false ? { error: new Error(describeLack(right)) } : answer.value;
  return (
    <div class="stack">
      <form
        class="setting-grid"
        aria-label="Filters"
        onSubmit={(event) => {
          event.preventDefault();
          setQuery(
            Object.fromEntries(
              [...new FormData(event.currentTarget)].map(([key, text]) => [
                key,
                typeof text === 'string' ? text.trim() : '',
              ]),
            ),
          );
          readings.value += 1;
        }}
      >
        {Object.entries(texts).map(([name, label]) => (
          <div class="field">
            <label for={`audit-${name}`}>{label}</label>
            <input
              id={`audit-${name}`}
              name={name}
              type="text"
              defaultValue={readQuery(name)}
              autocomplete="off"
              spellcheck={false}
            />
          </div>
        ))}
        {Object.entries(choices).map(([name, { label, options }]) => (
          <div class="field">
            <label for={`audit-${name}`}>{label}</label>
            <select
              id={`audit-${name}`}
              name={name}
              value={readQuery(name)}
              onInput={({ currentTarget }) => currentTarget.form?.requestSubmit()}
            >
              {options.map(([option, words]) => (
                <option value={option}>{words}</option>
              ))}
            </select>
          </div>
        ))}
        <div class="buttons full-width">
          <Button label="Search" look="primary" />
        </div>
      </form>
      <Card title={scope === undefined ? 'Entries' : `Entries of ${scope}`}>
        {error !== undefined && <Notice tone="bad">{capitalize(describeError(error))}</Notice>}
        {value === undefined && error === undefined && <Loading />}
        {value?.gaps.map((gap) => (
          <Notice tone="warn">{gap}</Notice>
        ))}
        {value !== undefined && (
          <SmallTable
            heads={['Time', 'User', 'Request', 'Result']}
            rows={value.entries.map(describeEntry)}
            empty="No entries match."
            maxRows={Infinity}
          />
        )}
      </Card>
    </div>
  );
}

function describeEntry(entry: AuditEntry) {
  const { at, user = 'unknown', as, address, verb, code, message, changedFields = [] } = entry;
  const object = [entry.namespace, entry.name].filter(Boolean).join('/');
  const resource = [entry.resource ?? entry.uri, entry.subresource].filter(Boolean).join('/');
  const result = code < 400 ? 'OK' : (failures[code] ?? 'Failed');
  const word =
    entry.isBegin === true ? 'Begun' : `${result} (${code}${entry.isDryRun === true ? ', dry run' : ''})`;
  return [
    <Ago at={at} />,
    <>
      <p>{as === undefined ? user : `${user} as ${as}`}</p>
      <p class="muted">{address}</p>
    </>,
    <>
      <p>
        {verb} {resource} {object}
      </p>
      <p class="muted">{message ?? changedFields.join(', ')}</p>
    </>,
    <Badge standing={{ tone: code < 400 ? 'good' : 'bad', word }} />,
  ];
}
