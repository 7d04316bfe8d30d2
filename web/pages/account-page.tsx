import { useSignal } from '@preact/signals';

import { webPaths } from '../../src/api/access/web-session.ts';
import type { Session } from '../../src/api/generated/session.ts';
import { asked } from '../api/asked.ts';
import { request } from '../api/request.ts';
import { session } from '../api/session.ts';
import { Button } from '../widgets/button.tsx';
import { usesKeys } from '../widgets/keys.ts';
import { Ago, Card, Facts, PageHead, SmallTable } from '../widgets/parts.tsx';

const keys = [
  ['Ctrl K', 'Search or run a command'],
  ['/', 'Filter the list'],
  ['j k', 'Next row, previous row'],
  ['x', 'Select the row'],
  ['o', 'Show details'],
  ['n', 'Create'],
  ['t l', 'Shell, log'],
  ['s r m', 'Start or stop, restart, move'],
  ['e Delete', 'Edit, delete'],
  ['F6', 'Leave a terminal or screen'],
] as const;

export function AccountPage() {
  const { user, isForwarded = false } = session.value ?? {};
  const toggle = (
    <label class="inline">
      <input type="checkbox" checked={usesKeys.value} onChange={() => (usesKeys.value = !usesKeys.value)} />{' '}
      Single-key shortcuts
    </label>
  );
  return (
    <div class="page">
      <PageHead title="Account" />
      <div class="cards">
        <Card title="User">
          <Facts
            facts={[
              ['Name', user?.name],
              ['Groups', user?.groups.join(', ')],
              ['Signed in', isForwarded && 'Through muster ui, until it exits'],
            ]}
          />
        </Card>
        <Card title="Keyboard shortcuts" more={toggle}>
          <SmallTable
            heads={['Key', 'Action']}
            rows={keys.map(([key, lazyAction]) => [<kbd>{key}</kbd>, lazyAction])}
          />
        </Card>
        <OwnSessions />
      </div>
    </div>
  );
}

function OwnSessions() {
  const ended = useSignal<readonly string[]>([]);
  const { items = [] } = asked<{ items: Session[] }>(webPaths.sessions, 5_000).value ?? {};
  const end = async (name: string): Promise<void> => {
    await request(`${webPaths.sessions}/${encodeURIComponent(name)}`, { method: 'DELETE' });
    ended.value = [...ended.value, name];
  };
  return (
    <Card title="Your sessions" isWide>
      <SmallTable
        heads={['Started', 'Address', 'Browser', 'Expires', 'Actions']}
        rows={items
          .filter(({ metadata }) => !ended.value.includes(metadata.name))
          .map(({ metadata: { name, creationTimestamp }, spec }) => [
            <Ago at={creationTimestamp} />,
            spec.address,
            spec.isCode === true ? 'Unused sign-in link' : spec.userAgent,
            <Ago at={spec.expiresAt} />,
            name === session.value?.session ? (
              'Current session'
            ) : (
              <Button label="Revoke" onPress={() => end(name)} />
            ),
          ])}
      />
    </Card>
  );
}
