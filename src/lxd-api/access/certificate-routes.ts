import {
  fingerprintOfPem,
  listFingerprints,
  parseCertificate,
} from '../../api/access/trusted-certificate.ts';
import type { Identity } from '../../api/generated/identity.ts';
import { identities } from '../../api/generated/resources.ts';
import { mastersGroup } from '../../api/names.ts';
import { sanitizeAndTruncateLine } from '../../base/sanitize-line.ts';
import {
  addTrustedClient,
  bindProjects,
  listProjects,
  unbindProjects,
  type TrustedClient,
} from '../../runtime/trusted-clients.ts';
import type { Body } from '../body.ts';
import { isTrusted, type Call, type RouteGroup } from '../call.ts';
import { pathOf, replyWithList } from '../collection.ts';
import { checkEtag, etagOf } from '../etag.ts';
import { changeObject, listObjects } from '../objects.ts';
import { createdResponse, LxdError, notFound, notSupported, syncResponse, type Reply } from '../reply.ts';
import { dropCredential, issueToken, trustTokens, logIn } from './trust-tokens.ts';
import { toObjectName } from '../../api/formats/lxd-name.ts';

interface CertificateView {
  readonly name: string;
  readonly type: 'client';
  readonly restricted: boolean;
  readonly projects: readonly string[];
  readonly certificate: string;
  readonly fingerprint: string;
}

interface Trusted {
  readonly identity: Identity;
  readonly view: CertificateView;
}

const maxProjects = 256;
const onePath = '/certificates/:fingerprint';

export const certificateRoutes: RouteGroup = {
  extensions: ['certificate_update', 'certificate_project', 'certificate_token', 'explicit_trust_token'],
  tokens: trustTokens,
  routes: [
    { method: 'GET', path: '/certificates', handle: listCertificates },
    { method: 'POST', path: '/certificates', isPublic: true, handle: addCertificate },
    { method: 'GET', path: onePath, handle: showCertificate },
    { method: 'PUT', path: onePath, handle: changeCertificate },
    { method: 'PATCH', path: onePath, handle: changeCertificate },
    { method: 'DELETE', path: onePath, handle: removeCertificate },
  ],
};

async function listTrusted(call: Call): Promise<readonly Trusted[]> {
  const [all, projects] = await Promise.all([listObjects(call, identities), listProjects(call)]);
  return all.flatMap((identity) =>
    (identity.spec.certificates ?? []).map(({ name = identity.metadata.name, certificate }) => ({
      identity,
      view: {
        name,
        type: 'client' as const,
        certificate,
        fingerprint: fingerprintOfPem(certificate),
        restricted: identity.spec.groups?.includes(mastersGroup) !== true,
        projects: projects.get(identity.metadata.name) ?? [],
      },
    })),
  );
}

/** Accepts the beginning of a fingerprint, as `lxc config trust list` prints it. */
async function getTrusted(call: Call): Promise<Trusted> {
  const prefix = call.param('fingerprint');
  const [found, other] = (await listTrusted(call)).filter(({ view }) => view.fingerprint.startsWith(prefix));
  if (found === undefined) throw notFound('Certificate');
  if (other !== undefined) throw new LxdError(400, 'More than one certificate matches');
  return found;
}

async function listCertificates(call: Call): Promise<Reply> {
  const views = (await listTrusted(call)).map(({ view }) => view);
  return replyWithList(call, views, ({ fingerprint }) => pathOf(['certificates', fingerprint]));
}

async function showCertificate(call: Call): Promise<Reply> {
  const { view } = await getTrusted(call);
  return syncResponse(view, etagOf(view));
}

async function addCertificate(call: Call): Promise<Reply> {
  const body = await call.readBody();
  const token = body.text('trust_token') ?? body.text('password');
  if (!isTrusted(call)) return logIn(call, token ?? '', body.text('name'));
  const client = readClient(body);
  const certificate = readCertificate(body);
  const wantsToken = body.flag('token') === true;
  body.finish(['password']);
  if (wantsToken && certificate !== undefined)
    throw new LxdError(400, "Can't use certificate if token is requested");
  if (wantsToken) return issueToken(call, client);
  if (certificate === undefined)
    throw token === undefined
      ? new LxdError(400, 'No certificate provided')
      : new LxdError(409, 'Client is already trusted');
  const fingerprint = fingerprintOfPem(certificate);
  if ((await listObjects(call, identities)).flatMap(listFingerprints).includes(fingerprint))
    throw new LxdError(409, 'Certificate already in trust store');
  const name = client.name || fingerprint.slice(0, 12);
  await addTrustedClient(call, { ...client, name }, { certificates: [{ name, certificate }] });
  return createdResponse(pathOf(['certificates', fingerprint]));
}

async function changeCertificate(call: Call): Promise<Reply> {
  const body = await call.readBody();
  const { identity, view } = await getTrusted(call);
  checkEtag(call, etagOf(view));
  const { name, isRestricted, projects } = readClient(
    body,
    call.request.method === 'PATCH' ? view : undefined,
  );
  const entry = { name: name || view.name, certificate: readCertificate(body) ?? view.certificate };
  body.finish(['fingerprint']);
  const added = projects.filter((project) => !view.projects.includes(project));
  try {
    await bindProjects(call, identity, added);
    await changeObject(call, identities, identity, (stored) => {
      const others = stored.spec.groups?.filter((group) => group !== mastersGroup) ?? [];
      const certificates = stored.spec.certificates?.map((one) =>
        one.certificate === view.certificate ? entry : one,
      );
      const groups = isRestricted ? others : [...others, mastersGroup];
      return { ...stored, spec: { ...stored.spec, certificates, groups } };
    });
  } catch (error) {
    await unbindProjects(call, identity, added).catch(() => undefined);
    throw error;
  }
  await unbindProjects(
    call,
    identity,
    view.projects.filter((project) => !projects.includes(project)),
  );
  return syncResponse();
}

async function removeCertificate(call: Call): Promise<Reply> {
  const { identity, view } = await getTrusted(call);
  await dropCredential(call, identity, (spec) => ({
    ...spec,
    certificates: spec.certificates?.filter(({ certificate }) => certificate !== view.certificate),
  }));
  return syncResponse();
}

/** Parses a trusted client from a request. `kept` is the existing entry, which supplies the fields that a PATCH leaves out. */
function readClient(body: Body, kept?: CertificateView): TrustedClient {
  const type = body.text('type') ?? 'client';
  if (type !== 'client')
    throw notSupported(`A certificate of the type "${sanitizeAndTruncateLine(type, 40)}"`);
  const projects = [
    ...new Set(body.texts('projects')?.map((name) => toObjectName(name, 'project')) ?? kept?.projects),
  ];
  if (projects.length > maxProjects)
    throw new LxdError(400, `A certificate can have at most ${maxProjects} projects`);
  if (!projects.every((project) => /^[a-z0-9-]{1,63}$/.test(project))) throw notFound('Project');
  return {
    name: body.text('name') ?? '',
    isRestricted: body.flag('restricted') ?? kept?.restricted ?? false,
    projects,
  };
}

/** Returns PEM. Clients send PEM in an update, and base64 of DER in a creation. */
function readCertificate(body: Body): string | undefined {
  const text = body.text('certificate');
  if (text === undefined) return undefined;
  const lines = text.replace(/\s/g, '').replace(/.{1,64}/g, '$&\n');
  const pem = text.includes('-----')
    ? text
    : `-----BEGIN CERTIFICATE-----\n${lines}-----END CERTIFICATE-----\n`;
  const certificate = parseCertificate(pem);
  if (certificate === undefined) throw new LxdError(400, 'Invalid certificate material');
  return certificate.toString();
}
