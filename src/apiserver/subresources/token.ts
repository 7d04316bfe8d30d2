import { secrets } from '../../api/builtin.ts';
import { formatTimestamp } from '../../api/formats/timestamp.ts';
import { viewStore } from '../admission/store-view.ts';
import type { ServiceAccountTokens } from '../authn/service-account-tokens.ts';
import { readObject } from '../decode/decode-body.ts';
import { metadataOf } from '../registry/metadata-of.ts';
import { fieldCause, invalidObject } from '../schema/field-cause.ts';
import { type JsonObject, asObject, isJsonObject } from '../../base/json-object.ts';
import { getObject } from '../verbs/read/get-object.ts';
import type { ReadDeps } from '../verbs/read/read-revision.ts';
import type { PlainJsonResult, ResourceContext } from '../verbs/resource-context.ts';
import { tokenDocument } from './stored-subresources.ts';

export interface TokenDeps extends ReadDeps {
  readonly tokens: ServiceAccountTokens;
}

const seconds = { byDefault: 3_600, min: 600, max: 2 ** 32 };

/** Issues a ServiceAccount token, for `kubectl create token`. The token is returned, and never stored. */
export async function issueToken(deps: TokenDeps, context: ResourceContext): Promise<PlainJsonResult> {
  const { value } = await readObject(context.exchange, tokenDocument.kind);
  const spec = asObject(value['spec']);
  const { object } = await getObject(deps, context);
  const { name, namespace = '', uid = '' } = metadataOf(object);
  const expirationSeconds = readSeconds(spec, name);
  const audiences = Array.isArray(spec['audiences']) ? spec['audiences'].map(String) : [];
  const boundSecret = readBoundSecret(deps, spec, { name, namespace });
  const { token, expiresAtMs } = await deps.tokens.issue({
    namespace,
    name,
    uid,
    audiences,
    expirationSeconds,
    ...(boundSecret === undefined ? {} : { boundSecret }),
  });
  const body = {
    kind: tokenDocument.kind,
    apiVersion: 'authentication.k8s.io/v1',
    metadata: { name, namespace, creationTimestamp: formatTimestamp(deps.clock.now()) },
    spec: { ...spec, audiences, expirationSeconds },
    status: { token, expirationTimestamp: formatTimestamp(expiresAtMs) },
  };
  return { kind: 'plain', code: 201, body };
}

function readSeconds(spec: JsonObject, name: string): number {
  const given = spec['expirationSeconds'] ?? seconds.byDefault;
  const value = Number(given);
  if (Number.isInteger(value) && value >= seconds.min && value <= seconds.max) return value;
  const problem =
    value < seconds.min
      ? 'may not specify a duration less than 10 minutes'
      : 'may not specify more than 2^32 seconds';
  throw invalidObject(tokenDocument, name, [fieldCause.invalid('spec.expirationSeconds', given, problem)]);
}

function readBoundSecret(
  { store }: ReadDeps,
  spec: JsonObject,
  { name, namespace }: { readonly name: string; readonly namespace: string },
): { readonly name: string; readonly uid: string } | undefined {
  const reference = spec['boundObjectRef'];
  if (!isJsonObject(reference)) return undefined;
  const refuse = (field: string, problem: string): Error =>
    invalidObject(tokenDocument, name, [
      fieldCause.invalid(`spec.boundObjectRef.${field}`, reference[field] ?? '', problem),
    ]);
  if (reference['kind'] !== 'Secret') throw refuse('kind', 'a token can be bound only to a Secret');
  const secretName = String(reference['name']);
  const uid = viewStore(store).get(secrets, { namespace, name: secretName })?.metadata.uid;
  if (uid === undefined) throw refuse('name', `the Secret does not exist in namespace ${namespace}`);
  const wanted = reference['uid'];
  if (typeof wanted === 'string' && wanted !== '' && wanted !== uid) {
    throw refuse('uid', 'the Secret of this name has another uid');
  }
  return { name: secretName, uid };
}
