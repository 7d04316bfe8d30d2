import assert from 'node:assert/strict';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { cp } from 'node:fs/promises';
import { mkdtemp } from 'node:fs/promises';
import path from 'node:path';

import { isTrue } from '../../../src/api/conditions.ts';
import { instances } from '../../../src/api/generated/resources.ts';
import { describeRef, refOf } from '../../../src/manifests/object-ref.ts';
import { neverAborted } from '../build-objects.ts';
import { eventually } from '../eventually.ts';
import { GitSite } from '../members/git-site.ts';
import { WebhookServer } from '../servers/webhook-server.ts';
import { listSiteObjects, siteNamespace, type SiteObject } from './site-manifests.ts';

export const nameOf = ({ object }: SiteObject): string => describeRef(refOf(object));
export const fileOf = (one: SiteObject): string => `${nameOf(one).replaceAll(/\W/g, '-')}.yaml`;

/** Starts a member whose repository has applied an object of every kind. */
export async function startWholeSite(opened: AsyncDisposableStack) {
  const site = opened.use(await GitSite.start());
  const webhook = opened.use(await WebhookServer.start());
  const dns = opened.use(createSocket('udp4').bind(0, '127.0.0.1'));
  await once(dns, 'listening');
  const imports = path.join(site.daemons.dataDir('n1'), 'import');
  await cp(path.join(imports, 'default'), path.join(imports, siteNamespace), { recursive: true });
  const all = listSiteObjects({
    webhookUrl: webhook.url,
    gitUrl: site.server.url,
    dnsPort: dns.address().port,
    backups: await mkdtemp(path.join(site.daemons.root, 'backups-')),
  });
  const repository = await site.addRepository('platform', 'cluster-admin');
  const add = (objects: readonly SiteObject[]) =>
    repository.push(Object.fromEntries(objects.map((one) => [fileOf(one), one.object])));
  // An Operation is refused until its instance exists.
  assert.doesNotMatch(await add(all.filter(({ object }) => object.kind !== 'Operation')), /^CommitRefused/);
  await add(all);
  await eventually('the site', 30_000, async () => {
    assert.match(await repository.sync(), /^Applied/, JSON.stringify((await repository.read()).problems));
    const { items } = await site.api.list(instances, { namespace: siteNamespace }, neverAborted);
    assert.deepEqual(
      items.map(({ status }) => isTrue(status, 'Ready')),
      [true, true, true],
    );
  });
  return { site, repository, all };
}
