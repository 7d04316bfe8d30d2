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
  ['Ctrl K', 'find anything, and do something to it'],
  ['/', 'filter the list'],
  ['j k', 'the next row, the one before'],
  ['x', 'select the row'],
  ['o', 'look inside'],
  ['n', 'a new one'],
  ['t l', 'shell, log'],
  ['s r m', 'start or stop, restart, move'],
  ['e Delete', 'edit, delete'],
  ['F6', 'leave a shell or a screen'],
] as const;

export function AccountPage() {
  const { user, isForwarded = false } = session.value ?? {};
  const toggle = (
    <label class="inline">
      <input type="checkbox" checked={usesKeys.value} onChange={() => (usesKeys.value = !usesKeys.value)} />{' '}
      Keys of one letter
    </label>
  );
  return (
    <div class="page">
      <PageHead title="Account" />
      <div class="cards">
        <Card title="You">
          <Facts
            facts={[
              ['Name', user?.name],
              ['Groups', user?.groups.join(', ')],
              ['Signed in', isForwarded && 'through muster ui, for as long as that runs'],
            ]}
          />
        </Card>
        <Card title="Keys" more={toggle}>
          <SmallTable heads={['Key', 'Does']} rows={keys.map(([key, does]) => [<kbd>{key}</kbd>, does])} />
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
        heads={['Begun', 'From', 'Browser', 'Expires', 'End']}
        rows={items
          .filter(({ metadata }) => !ended.value.includes(metadata.name))
          .map(({ metadata: { name, creationTimestamp }, spec }) => [
            <Ago at={creationTimestamp} />,
            spec.address,
            spec.isCode === true ? 'a link that nobody has opened' : spec.userAgent,
            <Ago at={spec.expiresAt} />,
            name === session.value?.session ? (
              'this one'
            ) : (
              <Button label="End it" onPress={() => end(name)} />
            ),
          ])}
      />
    </Card>
  );
}
