import { createPublicKey } from 'node:crypto';
import { apiError } from '../../api/api-error.ts';
import { formatTimestamp } from '../../api/formats/timestamp.ts';
import { groupsOf } from '../authn/identities.ts';
import { checkMayActAs } from '../authn/impersonation.ts';
import type { Authorizer } from '../authz/authorizer.ts';
import { readObject } from '../decode/decode-body.ts';
import { metadataOf } from '../registry/metadata-of.ts';
import { fieldCause, invalidObject } from '../schema/field-cause.ts';
import { type JsonObject, asObject } from '../../base/json-object.ts';
import { getObject } from '../verbs/read/get-object.ts';
import type { ReadDeps } from '../verbs/read/read-revision.ts';
import type { PlainJsonResult, ResourceContext } from '../verbs/resource-context.ts';
import { certificateDocument } from './stored-subresources.ts';

/** Signs a key for an Identity, and puts the Identity's name and uid in the certificate. Returns PEM. */
export type CertificateSigner = (request: {
  readonly user: string;
  readonly uid: string;
  readonly publicKeyPem: string;
  readonly expiresAtMs: number;
}) => Promise<string>;

export interface CertificateDeps extends ReadDeps {
  readonly authorizer: Authorizer;
  /** Absent if the server has no CA key. */
  readonly signCertificate?: CertificateSigner | undefined;
}

const yearSeconds = 365 * 24 * 3_600;
const seconds = { byDefault: yearSeconds, min: 600, max: 10 * yearSeconds };

/** `muster auth add`: signs a key that the client generated. The certificate is returned, and never stored. */
export async function issueCertificate(
  deps: CertificateDeps,
  context: ResourceContext,
): Promise<PlainJsonResult> {
  const { signCertificate, authorizer, clock } = deps;
  if (signCertificate === undefined)
    throw apiError('MethodNotAllowed', 'this server does not sign certificates');
  const { value } = await readObject(context.exchange, certificateDocument.kind);
  const { object } = await getObject(deps, context);
  const { name, uid = '', deletionTimestamp } = metadataOf(object);
  checkMayActAs(context.user, { name, groups: groupsOf(object) }, authorizer);
  if (deletionTimestamp !== undefined) throw apiError('Conflict', `identities "${name}" is being deleted`);
  const spec = asObject(value['spec']);
  const publicKeyPem = readPublicKey(spec, name);
  const expirationSeconds = readSeconds(spec, name);
  const expiresAtMs = clock.now() + expirationSeconds * 1_000;
  const certificate = await signCertificate({ user: name, uid, publicKeyPem, expiresAtMs });
  const body = {
    kind: certificateDocument.kind,
    apiVersion: 'muster.dev/v1alpha1',
    metadata: { name, creationTimestamp: formatTimestamp(clock.now()) },
    spec: { publicKey: publicKeyPem, expirationSeconds },
    status: { certificate, expirationTimestamp: formatTimestamp(expiresAtMs) },
  };
  return { kind: 'plain', code: 201, body };
}

function readPublicKey({ publicKey }: JsonObject, name: string): string {
  try {
    const key = createPublicKey(String(publicKey));
    const isP256 = key.asymmetricKeyDetails?.namedCurve === 'prime256v1';
    const isPublic = !String(publicKey).includes('PRIVATE KEY');
    if (isP256 && isPublic) return key.export({ type: 'spki', format: 'pem' }).toString();
  } catch {
    // A parse error is reported below as an invalid key. The parser's details would not help the user.
  }
  // The value is not echoed, because it may be a private key that was sent by mistake.
  const problem = 'must be a P-256 public key in PEM ("BEGIN PUBLIC KEY")';
  throw invalidObject(certificateDocument, name, [fieldCause.invalid('spec.publicKey', '<hidden>', problem)]);
}

function readSeconds({ expirationSeconds = seconds.byDefault }: JsonObject, name: string): number {
  const value = Number(expirationSeconds);
  if (Number.isInteger(value) && value >= seconds.min && value <= seconds.max) return value;
  const problem = `must be from ${seconds.min} (10 minutes) to ${seconds.max} (10 years)`;
  throw invalidObject(certificateDocument, name, [
    fieldCause.invalid('spec.expirationSeconds', expirationSeconds, problem),
  ]);
}
