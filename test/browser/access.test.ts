import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { setTimeout } from 'node:timers/promises';

import { instances, sessions } from '../../src/api/generated/resources.ts';
import { readKubeconfig } from '../../src/membership/client/read-kubeconfig.ts';
import { openSocket } from '../support/apiserver/web-bench.ts';
import { useBrowser } from '../support/browser/use-browser.ts';
import type { Visit } from '../support/browser/visit.ts';
import { runMuster } from '../support/clients/run-muster.ts';
import { useTestCluster } from '../support/cluster.ts';
import { applyImage, buildInstance, waitUntilReady } from '../support/workloads/instances.ts';

describe('the web page: signing in, and rights', function () {
  this.timeout(180_000);
  const cluster = useTestCluster({
    name: 'weba',
    members: 1,
    async prepare(started) {
      await applyImage(started);
      await started.apply(buildInstance('web'));
      for (const role of ['view', 'edit']) {
        await started.kubectl(['create', 'serviceaccount', role]);
        await started.kubectl([
          'create',
          'rolebinding',
          role,
          `--clusterrole=${role}`,
          `--serviceaccount=default:${role}`,
        ]);
      }
      await waitUntilReady(started, ['web']);
    },
  });
  const flow = useBrowser(cluster);
  const stranger = { way: 'stranger' } as const;
  const signIn = async (visit: Visit, account: string): Promise<void> => {
    await visit.fill('Or paste a token', await cluster().kubectl(['create', 'token', account]));
    await visit.press('Sign in');
    await visit.find('navigation', 'Sections').waitFor();
  };

  flow(
    "distinguishes Chromium's WebSocket handshake from Python's, if both have the http origin",
    '',
    stranger,
    async (visit) => {
      const {
        server,
        caPem: ca,
        certPem: cert,
        keyPem: key,
      } = readKubeconfig(cluster().kubectlEnv['KUBECONFIG'] ?? '');
      const url = `${server}/api/v1/pods?watch=1`;
      const devTools = await visit.page.context().newCDPSession(visit.page);
      await devTools.send('Network.enable');
      const sent = new Promise<Record<string, string>>((resolve) => {
        devTools.once('Network.webSocketWillSendHandshakeRequest', ({ request }) => resolve(request.headers));
      });
      visit.expect(/WebSocket/);
      await visit.page.evaluate(`void new WebSocket('${url.replace('https', 'wss')}')`);
      const added = Object.entries(await sent).filter(([name]) => !/^(origin|sec-websocket-)/i.test(name));
      const open = (origin: string, headers = {}) => openSocket(url, { ca, cert, key, origin, headers });
      const plain = server.replace('https', 'http');
      (await open(server, Object.fromEntries(added))).socket.close();
      (await open(plain)).socket.close();
      await assert.rejects(open(plain, Object.fromEntries(added)), /403/);
    },
  );

  flow('accepts a sign-in link only once', '', stranger, async (first, begin) => {
    const link = (await runMuster(cluster(), ['ui', '--link'])).trim();
    await first.page.goto(link);
    await first.find('heading', 'Cluster').waitFor();
    assert.doesNotMatch(first.page.url(), /code/);
    const second = await begin('', stranger);
    second.expect(/status of 401/);
    await second.page.goto(link);
    await second.see(second.find('alert'), /used|once/);
    // Its watches go on until the next page has come.
    first.expect(/status of 40[13]/);
    await first.press('Account of admin');
    await first.click(first.find('menuitem', 'Sign out'));
    await first.find('heading', 'Sign in').waitFor();
    assert.deepEqual(await cluster().list(sessions), []);
  });

  flow(
    'restores the view and its unsaved form after a new sign-in',
    'instances/default/web/yaml',
    stranger,
    async (visit, begin) => {
      visit.expect(/status of 401|net::ERR_|WebSocket/);
      await signIn(visit, 'edit');
      await visit.fill('Description', 'half typed');
      const admin = await begin('signed-in');
      const [{ metadata: { name } } = assert.fail()] = await cluster().list(sessions);
      await admin.see(admin.row(name), 'system:serviceaccount:default:edit');
      await admin.choose(name, 'Delete');
      await admin.press('Delete');
      await visit.find('heading', 'Sign in').waitFor();
      await signIn(visit, 'edit');
      await visit.see(visit.find('region', 'Changes'), 'half typed');
    },
  );

  flow(
    "keeps the current session when another user's sign-in link is opened",
    'account',
    stranger,
    async (visit) => {
      visit.expect(/status of 409/);
      await signIn(visit, 'view');
      await visit.page.goto((await runMuster(cluster(), ['ui', '--link'])).trim());
      await visit.see(visit.find('status', 'Messages'), 'sign out first');
      await visit.find('button', 'Account of system:serviceaccount:default:view').waitFor();
    },
  );

  flow("does not reopen one user's shells for the next user", 'instances', stranger, async (visit) => {
    visit.expect(/status of 401|net::ERR_|WebSocket/);
    await signIn(visit, 'edit');
    await visit.press('Shell web');
    await visit.see(visit.find('region', 'Dock'), '#');
    await cluster().kubectl(['delete', 'sessions', '--all']);
    await visit.find('heading', 'Sign in').waitFor();
    const sockets: string[] = [];
    visit.page.on('websocket', (socket) => sockets.push(socket.url()));
    // As over a slow line.
    await visit.page.route('**/ui/instances', (route) => setTimeout(1_000).then(() => route.continue()));
    const reloaded = visit.page.waitForEvent('load');
    await signIn(visit, 'view');
    await reloaded;
    assert.deepEqual(sockets, []);
  });

  flow('disables every action for a viewer, and gives the reason', 'instances', stranger, async (visit) => {
    await signIn(visit, 'view');
    const before = await cluster().get(instances, 'web');
    const messages = visit.find('status', 'Messages');
    const buttons = {
      'Shell web': 'create instances/exec',
      'Stop web': 'patch instances',
      'New instance': 'create instances',
    };
    for (const [name, right] of Object.entries(buttons)) {
      await visit
        .find('button', name)
        .and(visit.page.getByTitle(/do not have permission/))
        .click({ force: true });
      await visit.see(messages, `You do not have permission to ${right} in namespace default.`);
    }
    await visit.press('More actions for web');
    const items = visit.find('menuitem');
    await items.first().waitFor();
    assert.deepEqual(await visit.page.getByRole('menuitem', { disabled: false }).allInnerTexts(), [
      'Show details\no',
    ]);
    await visit.page.keyboard.press('Escape');
    await visit.page.keyboard.press('Delete');
    await visit.see(messages, 'You do not have permission to delete instances');

    // And no view asks for what would be refused: that would be in the console.
    for (const section of await visit.find('link', undefined, visit.find('navigation', 'Sections')).all()) {
      await section.click();
      await visit.settle();
      for (const tab of await visit
        .find('link', undefined, visit.find('navigation', /^(?!Sections)/))
        .all()) {
        await tab.click();
        await visit.settle();
      }
    }
    assert.equal(await visit.find('link', 'Members', visit.find('navigation', 'Sections')).count(), 0);
    await visit.open('members');
    await visit.see(visit.find('main'), 'You do not have permission to list members.');
    await visit.open('instances/default/web');
    for (const tab of ['Console', 'Log', 'Files', 'Snapshots', 'History', 'Edit'])
      await visit.click(visit.find('link', tab));
    assert.deepEqual((await cluster().get(instances, 'web')).metadata.generation, before.metadata.generation);
  });

  flow('grants a role and sets a quota through their forms', 'rolebindings', async (visit) => {
    await visit.press('Grant role');
    await visit.fill('Subject', 'Bob@example.org');
    await visit.page.getByLabel('Role', { exact: true }).selectOption('operator');
    await visit.press('Grant');
    await visit.see(visit.find('row'), /operator \(edit\).*Bob@example.org/);
    // It takes back only what gives that role to that login.
    await runMuster(cluster(), ['auth', 'revoke', 'Bob@example.org', 'operator', '-n', 'default']);

    await visit.click(visit.find('link', 'Quotas'));
    await cluster().kubectl(['create', 'namespace', 'green']);
    await visit.press('New quota');
    await visit.find('dialog').getByLabel('Namespace').fill('green');
    await visit.fill('Memory', '4GiB');
    await visit.press('Create');
    await visit.see(visit.find('region', 'Limits'), /memory.*4Gi/);
  });

  flow('begins in the namespace of a tenant’s kubeconfig', '', stranger, async (visit) => {
    await cluster().kubectl(['create', 'namespace', 'blue']);
    using undo = new DisposableStack();
    const directory = mkdtempSync(path.join(tmpdir(), 'muster-tenant-'));
    undo.defer(() => rmSync(directory, { recursive: true }));
    const file = path.join(directory, 'kubeconfig');
    writeFileSync(file, await runMuster(cluster(), ['auth', 'add', 'ann']));
    await runMuster(cluster(), ['auth', 'grant', 'ann', 'manager', '-n', 'blue']);
    const signInAsAnn = async (): Promise<void> => {
      const link = await runMuster(cluster(), ['ui', '--link', '--kubeconfig', file]);
      await visit.page.goto(link.trim());
    };
    await signInAsAnn();
    await visit.see(visit.find('main'), 'You do not have permission to list instances in namespace default.');
    await cluster().kubectl([
      'config',
      'set-context',
      '--current',
      '--namespace=blue',
      `--kubeconfig=${file}`,
    ]);
    await signInAsAnn();
    await visit.find('button', 'Namespace blue').waitFor();
    await visit.see(visit.find('main'), 'No problems');
  });

  flow(
    'creates a working token, and shows who has which permission',
    'serviceaccounts',
    async (visit, begin) => {
      await visit.press('Create token view');
      await visit.press('Create');
      const token = await visit.find('dialog').getByText(/^ey/).innerText();
      await visit.press('Close');
      const other = await begin('account', stranger);
      await other.fill('Or paste a token', token);
      await other.press('Sign in');
      await other.see(other.find('region', 'Your sessions'), 'Current session');

      await visit.click(visit.find('link', 'Permissions'));
      await visit.page.getByLabel('Namespace', { exact: true }).selectOption('default');
      await visit.fill('Verb', 'create');
      await visit.fill('Resource', 'instances/exec');
      await visit.page.keyboard.press('Enter');
      const answer = visit.find('region', 'Who can perform an action');
      await visit.see(answer, 'ServiceAccount edit');
      assert.doesNotMatch(await answer.innerText(), /ServiceAccount view/);
    },
  );
});
