import { computed, effect, signal } from '@preact/signals';
import { ChevronsUpDown, CircleUser, FileCode, LogOut, Search, TriangleAlert } from 'lucide';
import { useLayoutEffect } from 'preact/hooks';

import { namespaces } from '../../src/api/builtin.ts';
import { navigate, setQuery } from '../api/address.ts';
import { namespace, seesAllNamespaces } from '../api/namespace.ts';
import { listNames, listObjects } from '../api/objects.ts';
import { problems } from '../api/relations.ts';
import { session, signOut } from '../api/session.ts';
import { linkToPage } from '../model/links.ts';

import { ask } from '../widgets/ask.tsx';
import { Button } from '../widgets/button.tsx';
import { showDialog } from '../widgets/dialog.tsx';
import { Icon } from '../widgets/icon.tsx';
import { openMenu, type MenuItem } from '../widgets/menu.tsx';
import { ConnectionStatus } from './connection.tsx';
import { Palette } from './palette.tsx';

const schemes = { 'light dark': 'System theme', light: 'Light', dark: 'Dark' };
const scheme = signal(localStorage.getItem('scheme') ?? 'light dark');
effect(() => {
  document.documentElement.style.colorScheme = scheme.value;
  localStorage.setItem('scheme', scheme.value);
});

const problemCount = computed(() => problems.value.length);

function listAccountItems(): readonly MenuItem[] {
  return [
    { label: 'Account and shortcuts', icon: CircleUser, run: () => navigate(linkToPage('account')) },
    ...Object.entries(schemes).map(([value, label]) => ({
      label,
      isChecked: scheme.value === value,
      run: () => (scheme.value = value),
    })),
    { label: 'Sign out', icon: LogOut, run: signOut },
  ];
}

export function TopBar() {
  useLayoutEffect(() => {
    const listen = (event: KeyboardEvent): void => {
      // In a shell, Ctrl-K cuts the line.
      const isTaken = event.target instanceof Element && event.target.closest('.pane, dialog') !== null;
      if (event.key !== 'k' || !(event.ctrlKey || event.metaKey) || isTaken) return;
      event.preventDefault();
      showDialog(<Palette />);
    };
    addEventListener('keydown', listen);
    return () => removeEventListener('keydown', listen);
  }, []);
  return (
    <header class="top-bar">
      <NamespaceChoice />
      <button class="finder" aria-keyshortcuts="Control+K" onClick={() => showDialog(<Palette />)}>
        <Icon of={Search} />
        <span>Search or run a command</span>
        <kbd class="wide-only" aria-hidden="true">
          Ctrl K
        </kbd>
      </button>
      <ConnectionStatus />
      {problemCount.value > 0 && (
        <a class="button quiet problem-count" href={linkToPage('problems')}>
          <Icon of={TriangleAlert} /> {problemCount.value.toLocaleString('en')}{' '}
          <span class="unseen">{problemCount.value === 1 ? 'problem' : 'problems'}</span>
        </a>
      )}
      <a
        class="button quiet square wide-only"
        href={linkToPage('apply')}
        aria-label="Apply YAML"
        title="Apply YAML"
      >
        <Icon of={FileCode} />
      </a>
      <Button
        label={`Account of ${session.value?.user?.name ?? ''}`}
        icon={CircleUser}
        isIconOnly
        look="quiet"
        opensMenu
        onPress={(button) => openMenu(button, listAccountItems)}
      />
    </header>
  );
}

function NamespaceChoice() {
  const chosen = namespace.value ?? '';
  if (listObjects(namespaces).refusal !== undefined) {
    const askForIt = (): void =>
      ask({
        title: 'Select a namespace',
        prompts: [
          {
            name: 'ns',
            label: 'Namespace',
            initial: chosen,
            isOptional: seesAllNamespaces.peek(),
            hint: 'You do not have permission to list namespaces. Enter the name of yours.',
          },
        ],
        confirm: 'Select',
        run: ({ values }) => setQuery(values),
      });
    return (
      <Button
        label={chosen === '' ? 'All namespaces' : `Namespace ${chosen}`}
        icon={ChevronsUpDown}
        onPress={askForIt}
      />
    );
  }
  return (
    <select
      aria-label="Namespace"
      value={chosen}
      onInput={({ currentTarget }) => setQuery({ ns: currentTarget.value })}
    >
      {seesAllNamespaces.value && <option value="">All namespaces</option>}
      {[...new Set([...listNames(namespaces), chosen])].filter(Boolean).map((name) => (
        <option key={name}>{name}</option>
      ))}
    </select>
  );
}
