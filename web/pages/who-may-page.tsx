import type { ComponentChildren } from 'preact';

import { permissions, type Permission } from '../../src/api/access/permissions.ts';
import { identities } from '../../src/api/generated/resources.ts';
import { resourcePath } from '../../src/api/resource.ts';
import { readQuery, setQuery } from '../api/address.ts';
import { asked } from '../api/asked.ts';
import { namespace } from '../api/namespace.ts';
import { listNames } from '../api/objects.ts';
import { describeError } from '../api/request.ts';
import { findObstacle } from '../api/rights.ts';
import { knownResources } from '../model/kinds.ts';
import { capitalize } from '../model/words.ts';
import { RuleTable } from '../views/access-views.tsx';
import { Button } from '../widgets/button.tsx';
import { Loading } from '../widgets/lazy.tsx';
import { Card, Notice, SmallTable } from '../widgets/parts.tsx';

const verbs = ['get', 'list', 'create', 'patch', 'delete'];
const things = ['instances/exec', 'instances/files', ...knownResources.map(({ plural }) => plural)];

/** Answered by the API's own authorizer. The query is kept in the URL. */
export function WhoMay() {
  return (
    <div class="cards">
      <Question title="Permissions of a user" fields={[['user', 'User', listNames(identities)]]}>
        {(found) =>
          found.map(({ binding, role, namespace: within, rules = [] }) => (
            <div class="stack">
              <h3>
                {role.name} {within === undefined ? 'cluster-wide' : `in ${within}`}, via {binding}
              </h3>
              <RuleTable rules={rules} />
            </div>
          ))
        }
      </Question>
      <Question
        title="Who can perform an action"
        fields={[
          ['verb', 'Verb', verbs],
          ['resource', 'Resource', things],
        ]}
      >
        {(found) => (
          <SmallTable
            heads={['Subject', 'Scope', 'Role']}
            rows={found.map(({ subject, logins = [], namespace: within = 'cluster-wide', role }) => [
              `${subject.kind} ${subject.name}${logins.length > 0 ? ` (${logins.join(', ')})` : ''}`,
              within,
              role.name,
            ])}
            empty="No subject has this permission."
          />
        )}
      </Question>
    </div>
  );
}

interface QuestionProps {
  readonly title: string;
  readonly fields: readonly (readonly [name: string, label: string, suggestions: readonly string[]])[];
  readonly children: (found: readonly Permission[]) => ComponentChildren;
}

function Question({ title, fields, children }: QuestionProps) {
  const query = Object.fromEntries(fields.map(([name]) => [name, readQuery(name)]));
  const whyNot = findObstacle({ verb: 'list', resource: permissions, namespace: namespace.value });
  const isAsked = whyNot === undefined && Object.values(query).every(Boolean);
  const path = resourcePath(permissions, namespace.value === undefined ? {} : { namespace: namespace.value });
  const { value, error } = isAsked ? asked<{ items: Permission[] }>(path, 15_000, { query }) : {};
  const submit = (event: SubmitEvent & { currentTarget: HTMLFormElement }): void => {
    event.preventDefault();
    setQuery(
      Object.fromEntries(
        [...event.currentTarget.querySelectorAll('input')].map((input) => [input.name, input.value]),
      ),
    );
  };
  return (
    <Card title={title}>
      <form class="adder" onSubmit={submit}>
        {fields.map(([name, label, suggestions]) => (
          <>
            <input
              name={name}
              aria-label={label}
              placeholder={label}
              list={`${name}s`}
              defaultValue={query[name]}
              autocomplete="off"
              required
            />
            <datalist id={`${name}s`}>
              {suggestions.map((one) => (
                <option value={one} />
              ))}
            </datalist>
          </>
        ))}
        <Button label="Check" whyNot={whyNot} />
      </form>
      {error !== undefined ? (
        <Notice tone="bad">{capitalize(describeError(error))}</Notice>
      ) : (
        isAsked && (value === undefined ? <Loading /> : children(value.items))
      )}
    </Card>
  );
}
