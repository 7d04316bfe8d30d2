import assert from 'node:assert/strict';
import { serviceAccounts } from '../../../src/api/builtin.ts';
import { findCondition } from '../../../src/api/conditions.ts';
import { gitRepositories } from '../../../src/api/generated/resources.ts';
import { eventually } from '../eventually.ts';
import { startGitServer } from '../servers/git-server.ts';
import { startTinyproxy, type Tinyproxy } from '../servers/tinyproxy.ts';
import type { Subject, World } from './field-case.ts';
import {
  create,
  createSecret,
  describeCondition,
  drawName,
  inDefault,
  serverAddressOf,
  setCluster,
} from './world.ts';

interface Outside extends World {
  readonly server: string;
  readonly repository: string;
  readonly open: Tinyproxy;
  readonly guarded: Tinyproxy;
}

const login = { username: 'ann', password: 'hunter2' };
const asHttps = (url: string): string => url.replace('http:', 'https:');

async function startServers(world: World): Promise<Outside> {
  const { cleanUp } = world;
  const address = serverAddressOf(world);
  const git = cleanUp.use(await startGitServer({ host: address }));
  const repository = await git.create('site');
  await repository.commit({ 'README.md': 'No manifests yet.' });
  await createSecret(world, 'proxy', login);
  await create(world, serviceAccounts, inDefault('git'), {});
  await setCluster(world);
  const open = cleanUp.use(await startTinyproxy({ address }));
  const guarded = cleanUp.use(await startTinyproxy({ address, login }));
  return { ...world, server: git.url, repository: repository.url, open, guarded };
}

/** Has the cluster fetch a repository once. Returns whether that went through the open proxy, and the result. */
async function fetchOnce(outside: Outside, url = outside.repository): Promise<string> {
  await using probe = new AsyncDisposableStack();
  const name = drawName();
  const earlier = (await outside.open.listRequests()).length;
  await create(
    outside,
    gitRepositories,
    inDefault(name),
    { spec: { url, serviceAccountName: 'git', allowEmpty: true } },
    probe,
  );
  const result = await eventually('fetch', 20_000, async () => {
    const repository = await outside.cluster.get(gitRepositories, name);
    assert.match(
      findCondition(repository.status, 'Ready')?.reason ?? '',
      /Failed|Misconfigured|Applied|Synced|Ready/,
      JSON.stringify(repository.status),
    );
    return findCondition(repository.status, 'Ready')?.status === 'True'
      ? 'fetched'
      : describeCondition(repository, 'Ready');
  });
  return `${(await outside.open.listRequests()).length > earlier ? 'proxied' : 'direct'} ${result}`;
}

const observe = (outside: Outside): Promise<string> => fetchOnce(outside);
const closed = ({ cluster }: Outside): string => `http://${cluster.lab.member(2).ipAddress}:1`;

export const outboundFields: Subject<Outside> = {
  title: 'Git servers and proxies',
  kind: 'Cluster',
  name: 'cluster',
  base: ({ server }) => ({ gitServers: [server, asHttps(server)] }),
  prepare: startServers,
  cases: [
    {
      field: 'gitServers',
      base: { gitServers: [] },
      good: {
        value: ({ server }) => [server],
        observe,
        before: /not on the public Internet/,
        after: /fetched/,
      },
    },
    {
      field: 'proxy.http',
      good: { value: ({ open }) => open.url, observe, before: /^direct fetched/, after: /^proxied fetched/ },
      bad: [{ value: closed, problem: /spec\.proxy\.http: cannot connect/ }],
    },
    {
      field: 'proxy.https',
      good: {
        value: ({ open }) => open.url,
        // The server speaks no TLS, which does not matter for the route.
        observe: (outside) => fetchOnce(outside, asHttps(outside.repository)),
        before: /^direct/,
        after: /^proxied/,
      },
      bad: [{ value: closed, problem: /spec\.proxy\.https: cannot connect/ }],
    },
    {
      field: 'proxy.ignoreHosts',
      base: ({ open }) => ({ proxy: { http: open.url } }),
      good: {
        value: (outside) => [serverAddressOf(outside)],
        observe,
        before: /^proxied fetched/,
        after: /^direct fetched/,
      },
    },
    {
      field: 'proxy.credentialsSecretName',
      base: ({ guarded }) => ({ proxy: { http: guarded.url } }),
      good: { value: 'proxy', observe, before: /Failed/, after: /fetched/ },
      bad: [{ value: 'absent', problem: /Secret absent .* does not exist/ }],
    },
  ],
};
