// `npm run screenshots`: each page of a small cluster. One picture of each goes into docs/pictures; light and dark, wide
// and narrow, they go into build/screenshots, to be looked at before a change is called done.
import { copyFile, mkdir } from 'node:fs/promises';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

import { addVisitorHost, launchChromium, startForwarder } from '../test/support/browser/chromium.ts';
import { Visit } from '../test/support/browser/visit.ts';
import { startTestCluster } from '../test/support/cluster.ts';
import { eventually } from '../test/support/eventually.ts';
import { root } from './root.ts';
import { setScene } from './screenshots/scene.ts';
import { readFlags } from './read-flags.ts';

interface Picture {
  readonly path: string;
  readonly prepare?: (visit: Visit) => Promise<void>;
}

const pictures: Readonly<Record<string, Picture>> = {
  cluster: { path: '' },
  instances: { path: 'instances' },
  panel: { path: 'instances?open=default/reports' },
  instance: { path: 'instances/default/web-1' },
  console: {
    path: 'instances/default/web-1',
    async prepare(visit) {
      await visit.find('link', 'Console').click();
      // The console ignores keys until it has connected.
      await eventually('login prompt', 30_000, async () => {
        await visit.find('textbox', 'Terminal input').press('Enter');
        await visit.find('region', 'Console').filter({ hasText: 'login:' }).waitFor({ timeout: 3_000 });
      });
    },
  },
  log: { path: 'instances/default/web-1/log' },
  files: { path: 'instances/default/web-1/files' },
  snapshots: { path: 'instances/default/db/snapshots' },
  history: { path: 'instances/default/db/history' },
  edit: {
    path: 'instances/default/web-1/yaml',
    async prepare(visit) {
      await visit.fill('Memory', '512MiB');
      await visit.page.getByLabel('Memory', { exact: true }).scrollIntoViewIfNeeded();
    },
  },
  new: { path: 'new/instances' },
  set: { path: 'instancesets/default/shop' },
  'set-form': { path: 'instancesets/default/shop/yaml' },
  erasure: {
    path: 'instancesets/default/shop',
    async prepare(visit) {
      await visit.find('button', 'Roll back to 1').click();
      await visit.find('dialog').waitFor();
    },
  },
  backups: { path: 'backups' },
  schedule: { path: 'backupschedules/nightly' },
  trash: { path: 'trashitems' },
  operation: { path: 'operations/default/copy' },
  audit: { path: 'audit?verb=patch&name=shop' },
  limits: { path: '?ns=team' },
  failure: { path: 'members/n1/failure' },
  members: { path: 'members' },
  member: { path: 'members/n1' },
  evacuate: { path: 'members/n2/evacuate' },
  images: { path: 'images' },
  profile: { path: 'profiles/default/small' },
  storage: { path: 'storage' },
  networks: { path: 'networks' },
  access: { path: 'who-may?verb=create&resource=instances/exec&user=ana' },
  events: { path: 'events' },
  settings: { path: 'settings' },
  apply: {
    path: 'apply',
    async prepare(visit) {
      const head = 'apiVersion: muster.dev/v1alpha1\nkind: Instance\nmetadata:\n  name:';
      await visit.fill(
        'YAML',
        `${head} db\nspec:\n  image: busybox\n  resources: { cpus: 2, memory: 2GiB }\n---\n${head} search\nspec:\n  image: busybox\n`,
      );
      await visit.find('button', 'Preview').click();
      await visit.page.getByText('Instance search').waitFor();
    },
  },
  palette: {
    path: 'instances',
    async prepare({ page }) {
      await page.keyboard.press('Control+k');
      await page.keyboard.type('s web');
    },
  },
  shell: {
    path: 'instances',
    async prepare(visit) {
      await visit.find('button', 'Shell db').click();
      await visit.see(visit.find('region', 'Dock'), '#');
      await visit.page.keyboard.type('hostname; ip -4 addr show eth0\n');
    },
  },
};
const looks = {
  light: { colorScheme: 'light', viewport: { width: 1_360, height: 850 } },
  dark: { colorScheme: 'dark', viewport: { width: 1_360, height: 850 } },
  'narrow-light': { colorScheme: 'light', viewport: { width: 390, height: 800 } },
  'narrow-dark': { colorScheme: 'dark', viewport: { width: 390, height: 800 } },
} as const;
const alsoInDocs = ['instance.dark', 'instances.narrow-dark', 'login.light'];

const flags = readFlags({
  /** The charts have a sample for each. */
  minutes: { type: 'string', default: '10' },
  /** Of a cluster that has the scene already, for whoever works on the page. Then docs/ stays as it is. */
  kubeconfig: { type: 'string', default: '' },
  only: { type: 'string', default: '' },
});
const directory = path.join(root, 'build', 'screenshots');
const docsDirectory = path.join(root, 'docs', 'pictures');

await using cleanUp = new AsyncDisposableStack();
const cluster = flags.kubeconfig === '' ? await startTestCluster({ name: 'shots', members: 3 }) : undefined;
cleanUp.defer(() => cluster?.remove());
const env = cluster?.kubectlEnv ?? { ...process.env, KUBECONFIG: flags.kubeconfig };
if (cluster !== undefined) {
  await setScene(env, cluster.directory);
  console.log(`waiting ${flags.minutes} minutes for the charts to fill`);
  await sleep(Number(flags.minutes) * 60_000);
}
const host = cluster === undefined ? '/proc/self/ns/net' : await addVisitorHost(cluster.lab);
const browser = cleanUp.use(await launchChromium(host));
await Promise.all([directory, docsDirectory].map((one) => mkdir(one, { recursive: true })));

for (const [look, settings] of Object.entries(looks)) {
  const isWanted = (name: string): boolean => new RegExp(flags.only).test(`${name}.${look}`);
  using forwarder = startForwarder(host, env);
  await using context = await browser.newContext({ ...settings, reducedMotion: 'reduce' });
  const visit = new Visit(await context.newPage(), new Set());
  visit.expect(/404.*instances\/search/); // the plan asks whether it is there
  const shoot = async (name: string): Promise<void> => {
    await sleep(2_500); // for what is asked, and not watched
    const file = path.join(directory, `${name}.${look}.png`);
    await visit.page.screenshot({ path: file });
    if (cluster !== undefined && (look === 'light' || alsoInDocs.includes(`${name}.${look}`)))
      await copyFile(file, path.join(docsDirectory, look === 'light' ? `${name}.png` : path.basename(file)));
    console.log(file);
  };
  const link = await forwarder.nextLink();
  await visit.page.goto(link.replace(/#.*/, ''));
  if (isWanted('login')) await shoot('login');
  await visit.page.goto(link);
  await visit.find('heading', 'Cluster').waitFor();
  for (const [name, picture] of Object.entries(pictures).filter(([one]) => isWanted(one))) {
    await visit.open(picture.path);
    await picture.prepare?.(visit);
    await shoot(name);
  }
  for (const complaint of visit.listComplaints()) console.error(complaint);
}
