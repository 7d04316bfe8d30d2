import { mkdir, readFile } from 'node:fs/promises';
import path from 'node:path';
import { acmeSettings } from '../../../src/api/cluster/acme.ts';
import { clusters } from '../../../src/api/generated/resources.ts';
import { clusterName } from '../../../src/api/names.ts';
import { systemClock } from '../../../src/base/clock.ts';
import { ensureAccountKey } from '../../../src/membership/acme/acme-secrets.ts';
import { openAcmeClient } from '../../../src/membership/acme/open-acme-client.ts';
import { startPebble, type Pebble } from '../servers/pebble.ts';
import type { Subject, World } from './field-case.ts';
import { describeCondition, listOpenPorts, setCluster, signal } from './world.ts';

interface Authorities extends World {
  readonly first: Pebble;
  readonly second: Pebble;
  /** The file in which the hook notes its calls. */
  readonly calls: string;
}

async function startAuthorities(world: World): Promise<Authorities> {
  const { lab, directory: root } = world.cluster;
  const start = async (member: number): Promise<Pebble> => {
    const directory = path.join(root, `ca${member}`);
    await mkdir(directory);
    return world.cleanUp.use(
      await startPebble({ host: lab.member(member), directory, validitySeconds: 86_400 }),
    );
  };
  const first = await start(1);
  const second = await start(2);
  const [calls = ''] = await Promise.all(
    [1, 2, 3].map((member) => first.installHook(lab.member(member), 'pebble')),
  );
  await first.resolve('astray.muster.test', lab.member(9));
  await setCluster(world);
  return { ...world, first, second, calls };
}

/** Whether a member serves a certificate of that CA for the name. */
const isServed =
  (name: string, ca: 'first' | 'second' = 'first') =>
  (context: Authorities) =>
    context[ca].fingerprintAt(context.cluster.lab.member(3), `${name}.muster.test`).then(
      () => true,
      () => false,
    );

async function readContacts({ api, cluster }: Authorities): Promise<unknown> {
  const settings = acmeSettings(await cluster.get(clusters, clusterName));
  const { authority } = await openAcmeClient(
    settings,
    await ensureAccountKey(api, signal),
    systemClock,
    signal,
  );
  return (await authority.createAccount({ onlyReturnExisting: true })).contact ?? [];
}

const readIssued = async ({ cluster }: Authorities): Promise<string> =>
  describeCondition(await cluster.get(clusters, clusterName), 'ACMECertificateIssued');

const served = { before: /false/, after: /true/ };
/** A certificate is ordered again only for other names. */
const forName = (name: string, more: object = {}) => ({
  acme: { domains: [`${name}.muster.test`], ...more },
});
const byHook = { dnsHook: 'pebble', dnsWaitSeconds: 0 };

export const acmeFields: Subject<Authorities> = {
  title: 'ACME',
  kind: 'Cluster',
  name: 'cluster',
  base: ({ first, second }) =>
    forName('api', { ...first.settings, caBundle: first.settings.caBundle + second.settings.caBundle }),
  prepare: startAuthorities,
  cases: [
    {
      field: 'acme.agreeToTerms',
      base: forName('terms', { agreeToTerms: false }),
      unhealthy: 'base',
      good: { value: true, observe: readIssued, before: /^TermsNotAgreed/, after: /^Issued/ },
    },
    {
      field: 'acme.domains',
      good: { value: ['other.muster.test'], observe: isServed('other'), ...served },
      bad: [{ value: ['astray.muster.test'], problem: /astray.*next attempt/ }],
    },
    {
      field: 'acme.httpPort',
      good: {
        value: 8080,
        observe: (context) => listOpenPorts(context, 3, [80, 8080]),
        before: /^\[80]/,
        after: /^\[8080]/,
      },
      bad: [{ value: 8443, problem: /spec\.acme: on n\d, HTTP-01 challenges cannot be answered/ }],
    },
    {
      field: 'acme.directoryURL',
      good: {
        value: ({ second }) => second.settings.directoryURL,
        observe: isServed('api', 'second'),
        ...served,
      },
      bad: [
        {
          value: ({ cluster }) => `https://${cluster.lab.member(2).ipAddress}:1/dir`,
          problem: /:1\/dir.*next attempt/,
        },
      ],
    },
    {
      field: 'acme.caBundle',
      bad: [{ value: 'no PEM', problem: /spec\.acme\.caBundle: it contains no certificate/ }],
    },
    {
      field: 'acme.caBundle',
      base: ({ second }) => forName('trust', { caBundle: second.settings.caBundle }),
      unhealthy: 'base',
      good: {
        value: ({ first }) => first.settings.caBundle,
        observe: readIssued,
        before: /^OrderFailed.*TLS/,
        after: /^Issued/,
        back: /^Issued/,
      },
    },
    {
      field: 'acme.email',
      good: {
        value: 'ops@muster.test',
        alongside: forName('mail'),
        observe: readContacts,
        before: /^\[]$/,
        after: /mailto:ops@/,
        back: /./,
      },
    },
    {
      field: 'acme.dnsHook',
      good: {
        value: 'pebble',
        alongside: forName('hook', byHook),
        observe: ({ calls }) => readFile(calls, 'utf8').catch(() => ''),
        before: /^(?!.*\.hook\.)/s,
        after: /present _acme-challenge\.hook\./,
        back: /cleanup _acme-challenge\.hook\./,
      },
      bad: [{ value: 'absent', problem: /spec\.acme\.dnsHook: there is no/ }],
    },
    {
      field: 'acme.dnsWaitSeconds',
      base: forName('slow', { ...byHook, dnsWaitSeconds: 1_200 }),
      unhealthy: 'base',
      good: { value: 0, observe: readIssued, before: /^Ordering/, after: /^Issued/, back: /^Issued/ },
    },
  ],
};
