import assert from 'node:assert/strict';
import { mkdir } from 'node:fs/promises';
import path from 'node:path';
import { runMusterd } from '../../../scripts/lab/member-process.ts';
import { runCommand } from '../../../scripts/lab/run-command.ts';
import { isTrue } from '../../../src/api/conditions.ts';
import { decodeJoinToken } from '../../../src/api/formats/join-token.ts';
import { formatTimestamp } from '../../../src/api/formats/timestamp.ts';
import type { Image } from '../../../src/api/generated/image.ts';
import { imageRemotes, images, instances, trashItems } from '../../../src/api/generated/resources.ts';
import { membersWithImage } from '../../../src/api/image/image-source.ts';
import { eventually } from '../eventually.ts';
import { startImageServer } from '../servers/image-server.ts';
import type { Subject, World } from './field-case.ts';
import {
  create,
  drawName,
  inDefault,
  launchOn,
  remove,
  serverAddressOf,
  setCluster,
  signal,
} from './world.ts';

const hourMs = 3_600_000;

async function importImage(world: World, name: string, spec: Partial<Image['spec']> = {}): Promise<Image> {
  const source = { file: 'busybox.tar.xz', member: 'n1' };
  await create(world, images, inDefault(name), { spec: { source, ...spec } });
  return eventually(`image ${name}`, 30_000, async () => {
    const image = await world.cluster.get(images, name);
    assert(isTrue(image.status, 'Ready'), JSON.stringify(image.status));
    return image;
  });
}

async function addRemote(world: World): Promise<void> {
  const { directory, lab } = world.cluster;
  const tree = path.join(directory, 'tree');
  await mkdir(tree);
  await runCommand('tar', [
    '-C',
    tree,
    '-xf',
    path.join(lab.member(1).dataDirectory, 'import/default/busybox.tar.xz'),
  ]);
  const server = await startImageServer(tree, serverAddressOf(world));
  world.cleanUp.defer(() => server.close());
  // Starting the server blocks this process, which so misses that the member has closed an idle connection.
  await eventually('a remote', 10_000, () =>
    create(world, imageRemotes, { name: 'ours' }, { spec: { url: server.url } }),
  );
}

/** Lets days pass for one image, by moving the times in its status back. */
async function ageImage({ api, cluster }: World, name: string, hours: number): Promise<void> {
  const then = formatTimestamp(Date.now() - hours * hourMs);
  await eventually('an older image', 10_000, async () => {
    const { metadata, status } = await cluster.get(images, name);
    const conditions = status?.conditions?.map((one) => ({ ...one, lastTransitionTime: then }));
    const patch = {
      metadata: { resourceVersion: metadata.resourceVersion },
      status: { conditions, checkedAt: then },
    };
    await api.mergePatch(images, inDefault(name), patch, { subresource: 'status' }, signal);
  });
}

async function measureRetentionHours(world: World): Promise<number> {
  const name = drawName();
  await launchOn(world, name, 'n1', { running: false });
  await remove(world, instances, inDefault(name));
  const item = (await world.cluster.list(trashItems)).find(({ spec }) => spec.of.name === name);
  return item === undefined
    ? 0
    : Math.round((Date.parse(item.spec.expiresAt) - Date.parse(item.spec.erasedAt)) / hourMs);
}

async function measureTokenHours({ cluster }: World): Promise<number> {
  const first = cluster.lab.member(1);
  const token = await runMusterd(first, ['token', drawName(), '--data-dir', first.dataDirectory]);
  return Math.round((Date.parse(decodeJoinToken(token.trim()).expiresAt) - Date.now()) / hourMs);
}

export const retentionFields: Subject<World> = {
  title: 'images, the trash and tokens',
  kind: 'Cluster',
  name: 'cluster',
  base: { imagesMinimalReplica: 1, trash: { retentionHours: 24 } },
  async prepare(world) {
    await setCluster(world, { imagesMinimalReplica: 1 });
    return world;
  },
  cases: [
    {
      field: 'imagesMinimalReplica',
      arrange: (world) => importImage(world, 'copied'),
      good: {
        value: -1,
        observe: async ({ cluster }) => membersWithImage(await cluster.get(images, 'copied')).length,
        before: /^1$/,
        after: /^3$/,
        back: /^3$/,
      },
    },
    {
      field: 'imagesAutoUpdateHours',
      async arrange(world) {
        await addRemote(world);
        await importImage(world, 'updated', { source: { remote: 'ours', alias: 'small' }, autoUpdate: true });
        await ageImage(world, 'updated', 2);
      },
      good: {
        value: 1,
        async observe({ cluster }) {
          const { status } = await cluster.get(images, 'updated');
          return `checked ${Math.round((Date.now() - Date.parse(status?.checkedAt ?? '')) / hourMs)} hours ago`;
        },
        before: / 2 /,
        after: / 0 /,
        back: / 0 /,
      },
    },
    {
      field: 'imagesCacheExpiryDays',
      async arrange(world) {
        await importImage(world, 'cached', { cached: true });
        await ageImage(world, 'cached', 48);
      },
      good: {
        value: 1,
        observe: async ({ api }) => (await api.get(images, inDefault('cached'), signal)) !== undefined,
        before: /true/,
        after: /false/,
        back: /false/,
      },
    },
    {
      field: 'trash.retentionHours',
      good: { value: 2, observe: measureRetentionHours, before: /^24$/, after: /^2$/ },
    },
    {
      field: 'joinTokenExpiry',
      good: { value: '2d', observe: measureTokenHours, before: /^3$/, after: /^48$/ },
      bad: [
        { value: '999999999y', problem: /spec\.joinTokenExpiry: .*too far/ },
        { value: '0S', problem: /spec\.joinTokenExpiry: .*at once/ },
      ],
    },
  ],
};
