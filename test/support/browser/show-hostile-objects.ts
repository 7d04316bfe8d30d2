import assert from 'node:assert/strict';

import { resourcePath } from '../../../src/api/resource.ts';
import type { JsonObject } from '../../../src/base/json-object.ts';
import { groupOf, knownResources, refer, type AnyResource } from '../../../web/model/kinds.ts';
import { linkTo, linkToList, linkToPage } from '../../../web/model/links.ts';
import type { TestCluster } from '../cluster.ts';
import { fillAll, hostileText } from './hostile-objects.ts';
import type { Visit } from './visit.ts';

const megabyte = 'W'.repeat(2 ** 20);
export const shownText = /<img src=x onerror=.*\\u001b\[2J\\u202egnp/;

/**
 * Goes through the views of the kinds `shown`, with a hostile text in every field of every kind. The API refuses most of these
 * texts, which a later release might not. So they are put into its answers on their way.
 */
export async function showHostileObjects(
  cluster: TestCluster,
  visit: Visit,
  shown: readonly AnyResource[],
): Promise<void> {
  visit.expect(/status of 40[04]|^axe/);
  const hostile = new Map<string, readonly object[]>();
  for (const resource of knownResources)
    hostile.set(resourcePath(resource, {}), await buildHostile(cluster, resource));
  await visit.page.route(
    ({ pathname, searchParams }) => hostile.has(pathname) && searchParams.get('resourceVersion') === '0',
    async (route) => {
      const { pathname } = new URL(route.request().url());
      const list = JSON.parse(await cluster.kubectl(['get', '--raw', pathname])) as { items: object[] };
      await route.fulfill({ json: { ...list, items: [...list.items, ...(hostile.get(pathname) ?? [])] } });
    },
  );
  await visit.open('');
  for (const resource of shown) {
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
}

export async function go(visit: Visit, link: string): Promise<void> {
  await visit.page.evaluate(
    `history.pushState(null, '', ${JSON.stringify(link)}); dispatchEvent(new Event('popstate'))`,
  );
  await visit.settle();
  await assertHarmless(visit);
}

export async function assertHarmless({ page }: Visit): Promise<void> {
  const found = await page.evaluate(String.raw`({
      opened: globalThis.opened ?? ({}).polluted ?? null,
      failed: document.querySelector('h1').textContent.includes('failed to render'),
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

async function buildHostile(cluster: TestCluster, resource: AnyResource): Promise<readonly object[]> {
  const document = await readSchemas(
    cluster,
    `/openapi/v3/${groupOf(resource) === '' ? 'api' : 'apis'}/${resource.apiVersion}`,
  );
  const [, schema] =
    Object.entries(document).find(([name]) => name.endsWith(`.${resource.kind}`)) ??
    assert.fail(resource.kind);
  const build = (name: string, text: string, more: object = {}): JsonObject => ({
    ...(fillAll(schema, text) as JsonObject), // of an object
    metadata: {
      name,
      uid: name,
      resourceVersion: '1',
      creationTimestamp: text,
      labels: { [text]: text },
      annotations: { [text]: text, ...more },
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
async function readSchemas(cluster: TestCluster, path: string): Promise<Record<string, JsonObject>> {
  schemas.set(path, schemas.get(path) ?? cluster.kubectl(['get', '--raw', path]));
  return (
    JSON.parse((await schemas.get(path)) ?? '') as { components: { schemas: Record<string, JsonObject> } }
  ).components.schemas;
}
