import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import path from 'node:path';

import { clusters, instances, networks, profiles } from '../../src/api/generated/resources.ts';
import type { KubernetesObject } from '../../src/api/meta.ts';
import { useBrowser } from '../support/browser/use-browser.ts';
import type { Visit } from '../support/browser/visit.ts';
import { runMuster } from '../support/clients/run-muster.ts';
import { useTestCluster } from '../support/cluster.ts';
import { elapse } from '../support/elapse.ts';
import { eventually } from '../support/eventually.ts';
import { applyImage, buildInstance, buildList, waitUntilReady } from '../support/workloads/instances.ts';

const apiVersion = 'muster.dev/v1alpha1';

describe('the web page: forms and YAML', function () {
  this.timeout(180_000);
  const cluster = useTestCluster({
    name: 'webe',
    members: 1,
    async prepare(started) {
      await applyImage(started);
      const small = {
        apiVersion,
        kind: 'Profile',
        metadata: { name: 'small' },
        spec: { resources: { memory: '256MiB' } },
      };
      await started.apply(
        buildList([
          small,
          buildInstance('web', { profiles: ['default', 'small'], description: 'first' }),
          buildInstance('brief', { ephemeral: true }),
        ]),
      );
      await waitUntilReady(started, ['web', 'brief']);
    },
  });
  const flow = useBrowser(cluster);
  const editor = 'instances/default/web/yaml';
  const specOfWeb = async () => (await cluster().get(instances, 'web')).spec;
  const patch = (spec: object) =>
    cluster().kubectl(['patch', 'instance', 'web', '--type=merge', '-p', JSON.stringify({ spec })]);
  const unfold = (visit: Visit, label: string) =>
    visit.click(visit.find('group', 'Form').getByText(label, { exact: true }));
  const save = async (visit: Visit): Promise<void> => {
    await visit.press('Save');
    await visit.see(visit.find('status', 'Messages'), 'Saved');
  };

  flow(
    'keeps the form and the YAML in sync, and shows the diff and the field owners',
    editor,
    async (visit) => {
      const yaml = visit.find('textbox', 'YAML');

      await visit.see(visit.find('group', 'Form'), 'Inherited from profile small');
      await visit.fill('Memory', '300MiB');
      await visit.see(visit.find('group', 'Form'), 'Overrides 256MiB from profile small');
      await visit.see(yaml, 'memory: 300MiB');
      await visit.click(yaml.getByText('first'));
      await visit.page.keyboard.press('End');
      await visit.page.keyboard.type(' of many');
      await visit.see(
        visit.find('region', 'Changes'),
        /spec.description\s*Managed by kubectl.*first\s*first of many/s,
      );
      assert.equal(await visit.page.getByLabel('Description', { exact: true }).inputValue(), 'first of many');
      await save(visit);
      const { description, resources } = await specOfWeb();
      assert.deepEqual(
        { description, resources },
        { description: 'first of many', resources: { memory: '300MiB' } },
      );
      await visit.click(visit.find('link', 'Overview'));
      await visit.see(
        visit.find('region', 'Limits and devices'),
        /300MiB\s*instance \(overrides 256MiB from profile small\)/,
      );
      await visit.press('Revert my change');
      await visit.see(visit.find('status', 'Messages'), 'Reverted');
      assert.deepEqual(await specOfWeb(), {
        image: 'busybox',
        profiles: ['default', 'small'],
        description: 'first',
      });
    },
  );

  flow('refuses to undo a change that another user has changed again', editor, async (visit) => {
    await visit.fill('Description', 'mine');
    await save(visit);
    await patch({ description: 'theirs' });
    await visit.press('Revert my change');
    await visit.see(visit.find('status', 'Messages'), 'another client changed spec.description');
    assert.equal((await specOfWeb()).description, 'theirs');
  });

  flow('merges changes by kubectl into an open form, and asks about conflicts', editor, async (visit) => {
    await visit.fill('Description', 'by the form');
    await visit.fill('Memory', '400MiB');
    await patch({ resources: { cpus: 1 }, description: 'by kubectl' });
    await visit.see(visit.find('alert'), 'changed spec.description to by kubectl while you were editing');
    await visit.see(visit.find('group', 'Form'), 'Another client just set this to 1.');
    await visit.page.reload();
    await visit.see(visit.find('alert'), 'changed spec.description to by kubectl while you were editing');
    assert.equal(await visit.find('button', 'Save').getAttribute('aria-disabled'), 'true');
    await visit.press('Keep mine');
    await visit.page.reload();
    await save(visit);
    const { description, resources } = await specOfWeb();
    assert.deepEqual([description, resources], ['by the form', { cpus: 1, memory: '400MiB' }]);
  });

  flow('shows an error at its field before saving, and completes from the schema', editor, async (visit) => {
    visit.expect(/status of 4(00|22)/);

    await visit.fill('CPUs', '0');
    await visit.see(visit.find('alert'), /spec.resources.cpus.*greater than or equal to 1/);
    assert.equal(await visit.page.getByLabel('CPUs', { exact: true }).getAttribute('aria-invalid'), 'true');
    await visit.press('Discard');
    await visit.click(visit.find('textbox', 'YAML').getByText('busybox').last());
    await visit.page.keyboard.press('End');
    await visit.page.keyboard.type('\nheali');
    await visit.see(visit.find('alert'), 'Invalid YAML');
    await visit.find('option', 'healing').click();
    await visit.page.keyboard.type('never');
    await visit.page.keyboard.press('Tab');
    await visit.see(visit.find('region', 'Changes'), /spec.healing\s*never/);
  });

  flow('shows a change that needs a restart, and reverts it', editor, async (visit) => {
    await unfold(visit, 'Cloud-init');
    await visit.fill('User data', '#cloud-config\n');
    await save(visit);
    await visit.click(visit.find('link', 'Overview'));
    await visit.see(visit.find('region', 'Status reason'), /start/);
    await visit.press('Revert my change');
    await visit.find('region', 'Status reason').waitFor({ state: 'detached' });
  });

  flow(
    'shows the plan of a change that erases data, and asks before it saves',
    'instances/default/brief/yaml',
    async (visit) => {
      await visit.click(visit.find('textbox', 'YAML').getByText('spec', { exact: true }));
      await visit.page.keyboard.press('End');
      await visit.page.keyboard.insertText('\n  running: false');
      await visit.see(visit.find('region', 'Plan'), /Erase\s*it is ephemeral/);
      await visit.press('Save');
      await visit.see(visit.find('dialog', 'Save brief and erase data?'), 'deletes it with its root disk');
      assert.notEqual((await cluster().get(instances, 'brief')).spec.running, false);
      await visit.fill(/^Type/, 'brief');
      await visit.press('Erase and save');
      await eventually('its end', 30_000, async () =>
        assert.doesNotMatch(await cluster().kubectl(['get', 'instances']), /brief/),
      );
    },
  );

  flow(
    'lists the instances that a profile change affects, and the history of changes',
    'profiles/default/small/yaml',
    async (visit) => {
      await visit.fill('Description', 'little');
      await visit.see(visit.find('region', 'Plan'), 'No instance is restarted, moved or erased.');
      await visit.click(visit.find('textbox', 'YAML').getByText('spec', { exact: true }));
      await visit.page.keyboard.press('End');
      await visit.page.keyboard.insertText('\n  config: { user.a: b }');
      await visit.see(visit.find('region', 'Plan'), /Instance default\/web\s*Change\s*spec.config/);
      await save(visit);
      await visit.open('instances/default/web/history');
      await visit.see(visit.find('region', 'Activity'), /small\s*spec.*description\s*admin \(web UI\)/);
      await visit.see(visit.find('region', 'Activity'), /Started\s*web/);
      await visit.click(visit.find('link', 'Events'));
      await visit.fill('Filter', 'reason:started');
      await visit.see(visit.row('web'), 'started on this member');
    },
  );

  flow('plans several documents before it applies them', 'apply', async (visit) => {
    visit.expect(/status of 4(04|22)/);
    const profile = (name: string, spec: string, namespace = 'default'): string =>
      `apiVersion: ${apiVersion}\nkind: Profile\nmetadata: { name: ${name}, namespace: ${namespace} }\nspec: ${spec}\n`;
    const documents = [
      profile('small', '{ description: tiny }'),
      'apiVersion: v1\nkind: Namespace\nmetadata: { name: shop }\n',
      profile('big', '{}', 'shop'),
    ];
    const paste = async (text: string): Promise<void> => {
      await visit.find('textbox', 'YAML').press('Control+a');
      await visit.page.keyboard.press('Delete');
      await visit.page.keyboard.insertText(text);
    };
    await paste([...documents, profile('wrong', '{ resources: { cpus: 0 } }')].join('---\n'));
    await visit.press('Preview');
    await visit.see(
      visit.find('region', 'Plan'),
      /Change.*spec.description.*tiny.*Create Namespace shop.*Create Profile big.*Rejected Profile wrong/s,
    );
    assert.equal(await visit.find('button', 'Apply').getAttribute('aria-disabled'), 'true');
    await paste(documents.join('---\n'));
    await visit.press('Preview');
    await visit.see(visit.find('region', 'Plan'), 'Profile big');
    assert.notEqual((await cluster().get(profiles, 'small')).spec.description, 'tiny');
    await visit.press('Apply');
    await visit.see(visit.find('region', 'Plan'), /Changed.*Created.*Created Profile big/s);
    assert.equal((await cluster().get(profiles, 'small')).spec.description, 'tiny');
  });

  flow('has a list, a page and a form for a custom kind', 'kinds', async (visit) => {
    const spec = {
      type: 'object',
      required: ['colour'],
      properties: { colour: { type: 'string', enum: ['red', 'blue'] }, legs: { type: 'integer' } },
    };
    const version = {
      name: 'v1',
      served: true,
      storage: true,
      schema: { openAPIV3Schema: { type: 'object', properties: { spec } } },
      additionalPrinterColumns: [{ name: 'Legs', type: 'integer', jsonPath: '.spec.legs' }],
    };
    await cluster().apply({
      apiVersion: 'apiextensions.k8s.io/v1',
      kind: 'CustomResourceDefinition',
      metadata: { name: 'chairs.example.org' },
      spec: {
        group: 'example.org',
        scope: 'Namespaced',
        names: { kind: 'Chair', plural: 'chairs' },
        versions: [version],
      },
    });
    await cluster().kubectl(['wait', '--for=condition=Established', 'crd/chairs.example.org']);
    await visit.open('kinds');
    await visit.click(visit.find('link', 'Chair'));
    await visit.press('New chair');
    await visit.fill('Name', 'stool');
    await visit.page.getByLabel('Colour').selectOption('blue');
    // As over a slow line: no dry run may follow, and be refused for the chair that is there by then.
    await visit.page.route(/\/chairs\?(?!.*(?:dryRun|resourceVersion))/, async (route) => {
      await cluster().apply(route.request().postDataJSON() as KubernetesObject); // what the form has made
      await elapse(1_500, 'fault');
      await route.fulfill({ status: 201, body: await cluster().kubectl(['get', 'chair/stool', '-ojson']) });
    });
    await visit.fill('Legs', '3');
    await visit.page.keyboard.press('Enter');
    await visit.see(visit.find('region', 'About'), /Colour\s*blue/);
    await visit.click(visit.find('link', 'Chairs'));
    await visit.see(visit.row('stool'), /stool\s*3/);
  });

  flow('fetches the values of a Secret only when they are asked for', 'secrets', async (visit) => {
    const value = Buffer.from('hunter2').toString('base64');
    const answers: Promise<string>[] = [];
    await cluster().kubectl(['create', 'secret', 'generic', 'login', '--from-literal=password=hunter2']);
    visit.page.on('response', (answer) => {
      if (/secrets\?(?!watch)/.test(answer.url())) answers.push(answer.text());
    });
    await visit.open('secrets/default/login/yaml');
    await visit.find('button', 'Show values').waitFor();
    assert.match((await Promise.all(answers)).join(), /"login"/);
    assert.doesNotMatch((await Promise.all(answers)).join(), new RegExp(value));
    await visit.press('Show values');
    await visit.see(visit.find('textbox', 'YAML'), value);
  });

  flow('creates an instance with a disk size, and writes no default', 'new/instances', async (visit) => {
    const field = (label: string) => visit.page.getByLabel(label, { exact: true });
    const seeSelected = (label: string, text: RegExp) =>
      field(label).locator('option:checked').filter({ hasText: text }).waitFor({ state: 'attached' });
    await seeSelected('Image', /^busybox · container/);
    await seeSelected('Type', /^container \(default\)$/);
    await seeSelected('Storage pool', /^local \(inherited\)$/);
    await seeSelected('Network', /^musterbr0 \(inherited\)$/);
    await visit.see(visit.find('region', 'Resources'), 'Inherited from profile default');
    assert.equal(await field('Memory').getAttribute('placeholder'), 'Unlimited');
    await field('Image').selectOption('No image (empty VM)');
    await visit.see(visit.find('textbox', 'YAML'), 'type: virtual-machine');
    assert.equal(await field('Memory').getAttribute('placeholder'), '1GiB');
    await field('Image').selectOption('Remote image…');
    await field('Remote image').waitFor();
    await field('Image').selectOption('busybox');
    await visit.fill('Name', 'sized');
    await visit.fill('CPUs', '1');
    await visit.fill('CPUs', '');
    await visit.fill('Root disk size', '1GiB');
    await field('Start after creation').selectOption('No');
    await visit.press('Create');
    await visit.find('heading', 'sized').waitFor();
    const devices = { root: { type: 'disk', disk: { path: '/', pool: 'local', size: '1GiB' } } };
    assert.deepEqual((await cluster().get(instances, 'sized')).spec, {
      image: 'busybox',
      running: false,
      devices,
    });
    await cluster().kubectl(['delete', 'instance', 'sized']);
  });

  flow('changes a setting of the cluster', 'settings', async (visit) => {
    assert.equal(await visit.page.getByLabel('Cache expiry (days)').getAttribute('placeholder'), '10');
    await visit.fill('Cache expiry (days)', '3');
    await save(visit);
    assert.equal((await cluster().get(clusters, 'cluster')).spec?.imagesCacheExpiryDays, 3);
  });

  flow('uploads an image, and makes an instance of it', 'images', async (visit) => {
    const buffer = await readFile(
      path.join(cluster().lab.member(1).dataDirectory, 'import', 'default', 'busybox.tar.xz'),
    );
    await visit.press('Upload');
    await visit.fill('Name', 'uploaded');
    await visit.page
      .getByLabel('Files')
      .setInputFiles({ name: 'any.tar.xz', mimeType: 'application/x-xz', buffer });
    await visit.press('Upload');
    await visit.see(visit.find('region', 'Status by member'), /n1\s*Ready/);
    await visit.press('Create instance');
    await visit.press('Create');
    await visit.find('heading', 'uploaded-1').waitFor();
    await waitUntilReady(cluster(), ['uploaded-1']);
  });

  flow(
    'creates and attaches a volume, and lists the users of its pool before a deletion',
    'volumes',
    async (visit) => {
      visit.expect(/status of 422/);
      await visit.press('New storage volume');
      await visit.fill('Name', 'data');
      await visit.fill('Pool', 'local');
      await visit.press('Create');
      await visit.press('Attach');
      await visit.find('dialog').getByLabel('Instance').fill('web');
      await visit.press('Attach');
      await eventually('mount', 60_000, async () =>
        assert.match(await cluster().kubectl(['exec', 'web', '--', 'cat', '/proc/mounts']), /\/mnt\/data/),
      );
      await runMuster(cluster(), ['volume', 'snapshot', 'local', 'data', 'early']);
      await visit.open('volumes/default/data/snapshots');
      await eventually('no restore', 30_000, async () =>
        assert.match((await visit.find('button', /^Restore /).getAttribute('title')) ?? '', /in use by web/),
      );
      await runMuster(cluster(), ['volume', 'delete', 'local', 'data/early']);
      await visit.open('storage?ns=muster-system');
      await visit.see(visit.row('local'), /GiB.*n1/);
      await visit.choose('local', 'Delete');
      await visit.see(visit.find('dialog'), /instances?: .*default\/web.*1 storage volume: default\/data/s);
      await visit.press('Cancel');
    },
  );

  flow(
    'exports an instance with its snapshot, and imports it; the command line reads the file too',
    'instances/default/web/snapshots',
    async (visit) => {
      await cluster().kubectl(['exec', 'web', '--', 'sh', '-c', 'echo exported >/root/note']);
      await visit.press('Create snapshot');
      await visit.press('Create');
      await visit.see(visit.row('snap0'), /Ready/); // a string would match "Not ready" too
      await visit.choose('web', 'Export');
      const download = visit.page.waitForEvent('download');
      await visit.press('Export');
      const file = path.join(cluster().directory, 'web.tar');
      await (await download).saveAs(file);
      await runMuster(cluster(), ['import', file, 'by-hand']);

      await visit.open('instances');
      await visit.press('Import');
      const chooser = visit.find('dialog').getByLabel('File', { exact: true });
      await chooser.setInputFiles({
        name: 'cut.tar',
        mimeType: '',
        buffer: (await readFile(file)).subarray(0, 9_000),
      });
      visit.expect(/status of 400 .*\/import$/);
      await visit.press('Import');
      await visit.see(visit.find('alert'), /cannot import the file: it is truncated/i);
      await chooser.setInputFiles(file);
      await visit.fill('Name', 'back');
      await visit.press('Import');
      await visit.find('heading', 'back').waitFor();
      await visit.click(visit.find('link', 'Snapshots'));
      await visit.see(visit.row('snap0'), 'Ready');
      assert.equal(await runMuster(cluster(), ['file', 'pull', 'back/root/note', '-']), 'exported\n');
    },
  );

  flow('makes a volume of an ISO image', 'volumes', async (visit) => {
    const buffer = Buffer.alloc(40_000);
    visit.expect(/status of 400 .*\/import\?/);
    await visit.press('Upload ISO');
    await visit.fill('Name', 'installer');
    await visit.fill('Pool', 'local');
    await visit.page
      .getByLabel('File', { exact: true })
      .setInputFiles({ name: 'a.iso', mimeType: '', buffer });
    await visit.press('Upload');
    await visit.see(visit.find('alert'), 'is not an ISO image');
    buffer.write('CD001', 0x8001);
    await visit.page
      .getByLabel('File', { exact: true })
      .setInputFiles({ name: 'a.iso', mimeType: '', buffer });
    await visit.press('Upload');
    await visit.see(visit.find('region', 'About'), /Content type\s*iso/);
  });

  flow('creates a network, and shows its address leases', 'networks', async (visit) => {
    await visit.press('New network');
    await visit.fill('Name', 'second');
    await visit.press('Create');
    await visit.see(visit.find('region', 'Status by member'), /n1\s*Created/);
    assert.equal((await cluster().get(networks, 'second')).spec.type, 'bridge');
    await visit.palette('musterbr0');
    await visit.click(visit.find('link', 'Show addresses'));
    await visit.see(
      visit.row('web'),
      (await cluster().get(instances, 'web')).status?.addresses?.[0]?.address ?? 'none',
    );
  });

  flow(
    'shows every view in dark mode, and at 200 % zoom',
    '',
    { colorScheme: 'dark', viewport: { width: 683, height: 430 } },
    async (visit) => {
      const linksOf = (name: RegExp) => visit.find('link', undefined, visit.find('navigation', name));
      for (const section of await linksOf(/^Sections$/).all()) {
        await visit.click(section);
        await visit.settle();
        for (const tab of await linksOf(/^(?!Sections)/).all()) await visit.click(tab);
      }
      await visit.palette('account');
    },
  );
});
