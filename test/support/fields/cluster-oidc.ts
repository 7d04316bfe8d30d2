import { exportJWK, generateKeyPair, SignJWT } from 'jose';
import { webPaths } from '../../../src/api/access/web-session.ts';
import { createServerCertificate } from '../servers/pebble.ts';
import { startWebServer } from '../servers/web-server.ts';
import type { FieldCase, Subject, World } from './field-case.ts';
import { ask, createSecret, serverAddressOf, setCluster } from './world.ts';

interface Provider extends World {
  /** Every path below it is an issuer. */
  readonly url: string;
  readonly caBundle: string;
  readonly otherCa: string;
  readonly sign: (claims: object) => Promise<string>;
  /** The `Authorization` header of each request to the token endpoint. */
  readonly logins: string[];
}

async function startProvider(world: World): Promise<Provider> {
  const address = serverAddressOf(world);
  const { caPem: caBundle, ...tls } = await createServerCertificate(address);
  const { publicKey, privateKey } = await generateKeyPair('ES256');
  const keys = [await exportJWK(publicKey)];
  const logins: string[] = [];
  const server = await startWebServer(
    ({ url: target = '', headers }, response) => {
      const base = `https://${headers.host}`;
      if (target === '/token') logins.push(headers.authorization ?? 'none');
      const issuer = base + target.replace('/.well-known/openid-configuration', '');
      const endpoints = {
        jwks_uri: `${base}/keys`,
        authorization_endpoint: `${base}/auth`,
        token_endpoint: `${base}/token`,
      };
      response.end(JSON.stringify({ issuer, keys, ...endpoints }));
    },
    tls,
    address,
  );
  const { url } = world.cleanUp.use(server);
  const usual = { iss: `${url}/a`, aud: 'muster', sub: 'u1', nick: 'ann', teams: ['dev'], roles: ['ops'] };
  const sign = (claims: object): Promise<string> =>
    new SignJWT({ ...usual, ...claims })
      .setProtectedHeader({ alg: 'ES256' })
      .setExpirationTime('1h')
      .sign(privateKey);
  await createSecret(world, 'oidc', { clientSecret: 'hunter2' });
  await setCluster(world);
  return { ...world, url, caBundle, sign, logins, otherCa: (await createServerCertificate(address)).caPem };
}

/** Returns who the cluster takes the bearer of such a token for. */
async function whoIs(provider: Provider, claims: object = {}): Promise<string> {
  const { status, body } = await ask(provider, '/apis/authentication.k8s.io/v1/selfsubjectreviews', {
    method: 'POST',
    headers: { authorization: `Bearer ${await provider.sign(claims)}` },
    body: { apiVersion: 'authentication.k8s.io/v1', kind: 'SelfSubjectReview' },
  });
  return `${status} ${body}`;
}

/** Signs in as a browser does, and returns how the member has logged in to the provider. */
async function readClientLogin(provider: Provider): Promise<string | undefined> {
  const { headers } = await ask(provider, webPaths.signOn, { headers: {} });
  const state = new URL(headers.location ?? '').searchParams.get('state');
  const cookie = (headers['set-cookie'] ?? []).map((one) => one.split(';')[0]).join('; ');
  await ask(provider, `${webPaths.callback}?code=1&state=${state}`, { headers: { cookie } });
  return provider.logins.splice(0).at(0);
}

const accepted = { before: /^401/, after: /^201/ };
const unreachable = /spec\.oidc: GET https/;
const groupMappings = [{ providerGroup: 'dev', groups: ['builders'] }];

function userCase(
  field: string,
  value: string | readonly string[],
  before: RegExp,
  after: RegExp,
): FieldCase<Provider> {
  return { field: `oidc.${field}`, good: { value, observe: (provider) => whoIs(provider), before, after } };
}

export const oidcFields: Subject<Provider> = {
  title: 'OpenID Connect',
  kind: 'Cluster',
  name: 'cluster',
  base: ({ url, caBundle }) => ({
    oidc: { issuerURL: `${url}/a`, clientID: 'muster', caBundle, groupsClaim: 'teams', groupMappings },
  }),
  prepare: startProvider,
  cases: [
    {
      field: 'oidc.issuerURL',
      good: {
        value: ({ url }) => `${url}/b`,
        observe: (provider) => whoIs(provider, { iss: `${provider.url}/b` }),
        ...accepted,
      },
      bad: [{ value: ({ cluster }) => `https://${cluster.lab.member(2).ipAddress}:1`, problem: unreachable }],
    },
    {
      field: 'oidc.clientID',
      good: { value: 'other', observe: (provider) => whoIs(provider, { aud: 'other' }), ...accepted },
    },
    {
      field: 'oidc.caBundle',
      base: ({ otherCa }) => ({ oidc: { caBundle: otherCa } }),
      unhealthy: 'base',
      good: { value: ({ caBundle }) => caBundle, observe: (provider) => whoIs(provider), ...accepted },
    },
    { field: 'oidc.caBundle', bad: [{ value: ({ otherCa }) => otherCa, problem: unreachable }] },
    {
      field: 'oidc.clientSecretName',
      good: {
        value: 'oidc',
        observe: readClientLogin,
        before: /^none$/,
        after: new RegExp(btoa('muster:hunter2')),
      },
      bad: [{ value: 'absent', problem: /no Secret absent/ }],
    },
    userCase('usernameClaim', 'nick', /#u1"/, /#ann"/),
    userCase('usernamePrefix', 'sso:', /#u1"/, /"sso:u1"/),
    userCase('groupsClaim', 'roles', /"dev"/, /"ops"/),
    userCase('groupsPrefix', 'sso:', /"dev"/, /"sso:dev"/),
    userCase('groupMappings.*.providerGroup', 'qa', /"builders"/, /^201(?!.*"builders")/s),
    userCase('groupMappings.*.groups', ['testers'], /"builders"/, /"testers"/),
  ],
};
