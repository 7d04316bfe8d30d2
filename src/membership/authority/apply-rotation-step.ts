import { X509Certificate } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import type { ApiServer } from '../../apiserver/api-server.ts';
import { nowLowerBound } from '../../base/clock.ts';
import { describeError } from '../../base/describe-error.ts';
import { withAuthorities, type KubeconfigWithCas } from '../client/kubeconfig-authorities.ts';
import { withRenewedClientCerts, type KubeconfigUsers } from '../certificates/renew-users.ts';
import type { KubeconfigEditor } from '../files/kubeconfig-file.ts';
import { isIssuedBy } from '../pki/is-member-of.ts';
import { reissueMemberCertificates } from '../files/reissue-member-certificates.ts';
import type { OwnMember } from '../files/member-identity.ts';
import { replaceFile } from '../../base/replace-file.ts';
import { removeRotationFile, writeRotationFile } from './rotation-file.ts';
import { oldCaOf, newCaOf, rotationWithoutKeys, type UnfinishedRotation } from './rotation-record.ts';
import { caStateInRotation } from './current-ca-holder.ts';
import { listSubjectAltNames, serveTlsIdentity } from './served-tls-identity.ts';

export interface RotationStepDeps {
  readonly context: Pick<OwnMember, 'clock' | 'config' | 'dataDir' | 'identity' | 'logger'>;
  readonly apiServer: Pick<ApiServer, 'closeRevokedLogins' | 'replaceCertificate'>;
  readonly kubeconfig: KubeconfigEditor;
}

/** Applies one step of the CA rotation on this member. Idempotent, so a step that was interrupted can be repeated. */
export async function applyRotationStep(deps: RotationStepDeps, exchange: UnfinishedRotation): Promise<void> {
  const { context } = deps;
  const { dataDir, identity, logger } = context;
  const state = caStateInRotation(exchange);
  const other = [oldCaOf(exchange), newCaOf(exchange)].find(
    ({ certPem }) => certPem !== state.signing.certPem,
  );
  const isSwitching = identity.authority.certPem !== state.signing.certPem;
  await writeRotationFile(dataDir, exchange);
  // A member that missed steps while offline first trusts both CAs and reissues its certificates, including the admin's. Skip
  // this if it has already switched, or a restart would make it trust a retired CA again.
  if (isSwitching && other !== undefined) {
    identity.authority.take({ ...state, other });
    await reissueCertificates(deps);
    await editKubeconfig(deps, exchange);
  }
  identity.authority.take(state);
  await reissueCertificates(deps);
  // Serve the new certificate first, because the updated kubeconfig may no longer trust the old one.
  await show(deps);
  await editKubeconfig(deps, exchange);
  await replaceFile(dataDir.clusterKey, state.signing.keyPem, 0o600);
  await replaceFile(dataDir.clusterCert, state.signing.certPem, 0o644);
  const { step, id } = rotationWithoutKeys(exchange);
  if (step === 'Ended' || step === 'Canceled') {
    // From here on, only `cluster.crt` and `cluster.key` define the CA.
    identity.authority.take({ signing: state.signing, shown: state.shown });
    await removeRotationFile(dataDir);
    deps.apiServer.closeRevokedLogins();
  }
  logger.info({ step, authority: id }, 'applied a step of the CA rotation');
}

/** Reissues this member's certificates, with the same key, if the current signing CA did not issue them. */
async function reissueCertificates({ context }: RotationStepDeps): Promise<void> {
  const { config, dataDir, identity, clock } = context;
  const certificate = new X509Certificate(await readFile(dataDir.memberCert, 'utf8'));
  if (isIssuedBy(certificate, new X509Certificate(identity.authority.certPem))) return;
  await reissueMemberCertificates(
    dataDir,
    identity,
    { name: config.name, hosts: listSubjectAltNames(certificate.toString()) },
    clock,
  );
}

async function show({ context, apiServer }: RotationStepDeps): Promise<void> {
  const { config, dataDir, identity, clock } = context;
  const certPem = await readFile(dataDir.memberCert, 'utf8');
  await serveTlsIdentity(apiServer, identity, { name: config.name, certPem }, clock);
}

/** Updates this host's admin kubeconfig. Errors are only logged, so that a broken file does not block the rotation. */
async function editKubeconfig(
  { context, kubeconfig }: RotationStepDeps,
  { formerCert, newCert }: UnfinishedRotation,
): Promise<void> {
  const { identity, clock, logger } = context;
  try {
    const { certPem, keyPem, trusted } = identity.authority;
    const authorities = { clusterPems: trusted, keepsOthers: true } as const;
    const signing = { certPem, keyPem, trusted: [formerCert, newCert] };
    await kubeconfig.edit<KubeconfigWithCas & KubeconfigUsers>(async (file) => {
      const trusting = withAuthorities(file, authorities);
      const renewed = await withRenewedClientCerts(trusting ?? file, signing, nowLowerBound(clock));
      return renewed ?? trusting;
    });
  } catch (error) {
    const fields = { file: kubeconfig.path, reason: describeError(error) };
    logger.warn(fields, "cannot update this host's kubeconfig for the CA rotation");
  }
}
