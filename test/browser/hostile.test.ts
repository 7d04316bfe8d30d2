import assert from 'node:assert/strict';

import { instances } from '../../src/api/generated/resources.ts';
import { resourcePath } from '../../src/api/resource.ts';
import type { JsonObject } from '../../src/base/json-object.ts';
import { groupOf, knownResources, refer, type AnyResource } from '../../web/model/kinds.ts';
import { linkTo, linkToList, linkToPage } from '../../web/model/links.ts';
import { fillAll, hostileText } from '../support/browser/hostile-objects.ts';
import { useBrowser } from '../support/browser/use-browser.ts';
import type { Visit } from '../support/browser/visit.ts';
import { useTestCluster } from '../support/cluster.ts';
import { applyImage, applyInstances, buildInstance } from '../support/workloads/instances.ts';

const megabyte = 'W'.repeat(2 ** 20);
const shownText = /<img src=x onerror=.*\\u001b\[2J\\u202egnp/;

describe('the web page: hostile texts', function () {
  this.timeout(600_000);
  const cluster = useTestCluster({
    ...{ name: 'webh', subnet: 177, members: 1 },
    async prepare(started) {
      await applyImage(started);
      await applyInstances(started, ['web']);
    },
  });
  const flow = useBrowser(cluster);

  async function go(visit: Visit, link: string): Promise<void> {
    await visit.page.evaluate(
      `history.pushState(null, '', ${JSON.stringify(link)}); dispatchEvent(new Event('popstate'))`,
    );
    await visit.settle();
    await assertHarmless(visit);
  }

  async function assertHarmless({ page }: Visit): Promise<void> {
    const found = await page.evaluate(String.raw`({
      opened: globalThis.opened ?? ({}).polluted ?? null,
      failed: document.querySelector('h1').textContent.includes('has failed'),
      elements: document.body.querySelectorAll('img:not(.cm-widgetBuffer), script, iframe').length,
      links: [...document.links].map((link) => link.getAttribute('href')).filter((href) => !/^\/(ui|apis)\//.test(href)),
      raw: /[\x1b\u202e]/.test([...document.querySelectorAll('main *:not(textarea)')].map((one) => one.children.length ? '' : one.textContent).join()),
      overflows: [document.documentElement, document.querySelector('main')].some((one) => one.scrollWidth > one.clientWidth),
    })`);
    assert.deepEqual(
      found,
      { opened: null, failed: false, elements: 0, links: [], raw: false, overflows: false },
      `${page.url()}: ${JSON.stringify(found)}`,
    );
  }

  async function buildHostile(resource: AnyResource): Promise<readonly object[]> {
    const document = await readSchemas(
      `/openapi/v3/${groupOf(resource) === '' ? 'api' : 'apis'}/${resource.apiVersion}`,
    );
    const [, schema] =
      Object.entries(document).find(([name]) => name.endsWith(`.${resource.kind}`)) ??
      assert.fail(resource.kind);
    const build = (name: string, text: string, more: object = {}): JsonObject => ({
      ...(fillAll(schema, text) as JsonObject), // of an object
      metadata: {
        ...{
          name,
          uid: name,
          resourceVersion: '1',
          creationTimestamp: text,
          labels: { [text]: text },
          annotations: { [text]: text, ...more },
        },
        ...(resource.namespaced ? { namespace: 'default' } : {}),
      },
    });
    const huge = build('huge', hostileText, { huge: megabyte });
    const condition = {
      type: 'Ready',
      status: 'False',
      reason: megabyte,
      message: megabyte,
      lastTransitionTime: '',
    };
    const more = {
      message: megabyte,
      spec: { ...(huge['spec'] as object), description: megabyte },
      status: { ...(huge['status'] as object), conditions: [condition] },
    };
    return [build('hostile', hostileText), { ...huge, ...more }];
  }

  const schemas = new Map<string, Promise<string>>();
  async function readSchemas(path: string): Promise<Record<string, JsonObject>> {
    schemas.set(path, schemas.get(path) ?? cluster().kubectl(['get', '--raw', path]));
    return (
      JSON.parse((await schemas.get(path)) ?? '') as { components: { schemas: Record<string, JsonObject> } }
    ).components.schemas;
  }

  // The API refuses most of these texts, which a later release might not. So they are put into its answers on their way.
  flow('opens nothing and breaks nothing with one in every field of every kind', 'account', async (visit) => {
    visit.expect(/status of 40[04]|^axe/);
    const hostile = new Map<string, readonly object[]>();
    for (const resource of knownResources)
      hostile.set(resourcePath(resource, {}), await buildHostile(resource));
    await visit.page.route(
      ({ pathname, searchParams }) => hostile.has(pathname) && searchParams.get('resourceVersion') === '0',
      async (route) => {
        const { pathname } = new URL(route.request().url());
        const list = JSON.parse(await cluster().kubectl(['get', '--raw', pathname])) as { items: object[] };
        await route.fulfill({ json: { ...list, items: [...list.items, ...(hostile.get(pathname) ?? [])] } });
      },
    );
    await visit.open('');
    for (const resource of knownResources) {
      await go(visit, linkToList(resource, { q: resource.kind === 'Event' ? 'onerror' : 'hostile' }));
      await visit.see(visit.find('status', 'Count'), /^[1-9]/);
      await go(visit, linkToList(resource));
      await go(visit, linkTo(refer(resource, 'huge', 'default')));
      await go(visit, linkTo(refer(resource, 'hostile', 'default')));
      await visit.see(visit.find('region', 'About'), shownText);
      await go(visit, linkTo(refer(resource, 'hostile', 'default'), 'history'));
      await go(visit, linkTo(refer(resource, 'hostile', 'default'), 'yaml'));
      if (resource.kind === 'Secret') continue;
      await visit.see(visit.find('textbox', 'YAML'), 'onerror');
      await visit.page.evaluate(`for (const fold of document.querySelectorAll('details')) fold.open = true`);
      await assertHarmless(visit);
    }
    for (const page of [
      '',
      'problems',
      'addresses',
      'instances/default/hostile/snapshots',
      'instances/default/huge/yaml',
    ])
      await go(visit, linkToPage(page));
    await go(visit, linkToPage('instances/%zz/%E2%80%AE', { q: hostileText, ns: hostileText }));
  });

  flow(
    'shows those that really get through as text: of a tenant, and of a guest',
    'instances/default/web',
    async (visit) => {
      await cluster().apply(buildInstance('web', { description: hostileText.slice(0, 250) }));
      await visit.see(visit.find('region', 'About'), shownText);
      const name = hostileText.replaceAll('/', '');
      await cluster().kubectl([
        'exec',
        'web',
        '--',
        'sh',
        '-c',
        'mkdir "/root/$0"; echo "$0" >/dev/console',
        name,
      ]);
      await visit.open('instances/default/web/files?path=/root');
      await visit.click(visit.find('link', shownText));
      await visit.see(visit.find('region', 'Files'), 'It is empty.');
      await visit.choose('web', 'Log');
      await visit.see(visit.find('region', 'Dock'), 'gnp.exe');
      await visit.page.getByRole('button', { name: 'Close the log' }).click();
      await assertHarmless(visit);
      await assert.rejects(visit.page.evaluate(`document.body.innerHTML = '<b>x</b>'`), /TrustedHTML/);
      visit.expect(/TrustedHTML/);
    },
  );

  flow('keeps the first page when a tenant writes half a character into an Event', '', async (visit) => {
    await cluster().apply({
      ...{ apiVersion: 'v1', kind: 'Event', metadata: { name: 'half', namespace: 'default' } },
      ...{ type: 'Warning', reason: 'Half', lastTimestamp: '2999-01-01T00:00:00Z' },
      involvedObject: { apiVersion: instances.apiVersion, kind: 'Instance', namespace: 'default', name: 'x' },
    });
    // kubectl would mend it.
    const status = await visit.page.evaluate(String.raw`fetch('/api/v1/namespaces/default/events/half', {
      method: 'PATCH', headers: { 'content-type': 'application/merge-patch+json' },
      body: '{"involvedObject": {"name": "half\\ud800"}}',
    }).then(({ status }) => status)`);
    assert.equal(status, 200);
    await visit.see(visit.find('main'), /half|has failed/);
    await assertHarmless(visit);
    await go(visit, linkToPage('events'));
  });

  flow('does not stall when a guest has the terminal repeat something without end', '', async (visit) => {
    const script = String.raw`for final in b I L M S T Z; do printf 'x\033[2147483647%s' $final; done; echo; echo survived`;
    await cluster().kubectl(['exec', 'web', '--', 'sh', '-c', `(${script}) >/dev/console`]);
    await visit.open('instances/default/web/log');
    await visit.see(visit.find('region', 'Dock'), 'survived');
    await visit.page.getByRole('button', { name: 'Close the log' }).click();
  });

  flow("does not take a tenant's namesake for the one that is meant", 'instances', async (visit) => {
    await cluster().kubectl(['create', 'namespace', 'aaa']);
    await cluster().apply({ ...buildInstance('web'), metadata: { name: 'web', namespace: 'aaa' } });
    await visit.see(visit.find('status', 'Count'), '2');
    await visit.palette('delete web');
    await visit.see(visit.find('dialog'), 'Several have this name');
    await visit.click(visit.find('option', /in aaa/));
    await visit.find('heading', 'Delete aaa/web?').waitFor();
    await visit.fill('Type “aaa/web” to go on', 'aaa/web');
    await visit.press('Delete');
    await visit.see(visit.find('status', 'Count'), '1');
  });

  flow('offers no command in which a name would be a flag', 'roles?ns=default', async (visit) => {
    await cluster().apply({
      ...{ apiVersion: 'rbac.authorization.k8s.io/v1', kind: 'Role' },
      metadata: { name: '--all', namespace: 'default' },
    });
    await visit.choose('--all', 'Delete');
    assert.doesNotMatch(await visit.find('dialog').innerText(), /kubectl/);
    await visit.press('Delete');
  });
});
