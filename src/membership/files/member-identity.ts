import { createPrivateKey, X509Certificate } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { describeError } from '../../base/describe-error.ts';
import { readRotationFile } from '../authority/rotation-file.ts';
import {
  createCurrentCaHolder,
  caStateInRotation,
  type CurrentCaHolder,
} from '../authority/current-ca-holder.ts';
import type { Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import type { Random } from '../../runtime/backoff.ts';
import type { MemberConfig } from './config.ts';
import type { DataDir } from './data-dir.ts';
import { OperatorError } from '../../base/operator-error.ts';
import type { KeyedCertificate } from '../pki/certificates.ts';
import { pinOfKey } from '../pki/keys.ts';

/** The keys and certificates of the data directory, verified to match. */
export interface MemberIdentity {
  readonly authority: CurrentCaHolder;
  readonly member: KeyedCertificate;
  /** The controller certificate, for the same key. */
  readonly controller: KeyedCertificate;
  /** SHA-256 of the member's public key, which its peers pin. */
  readonly publicKeySha256: string;
}

/** A running member's view of itself. */
export interface OwnMember {
  readonly dataDir: DataDir;
  readonly config: MemberConfig;
  readonly identity: MemberIdentity;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

export async function readIdentity(dataDir: DataDir): Promise<MemberIdentity> {
  const { clusterCert, clusterKey, memberCert, memberKey, controllerCert } = dataDir;
  try {
    const read = (file: string): Promise<string> => readFile(file, 'utf8');
    const own = { certPem: await read(clusterCert), keyPem: await read(clusterKey) };
    const certPem = await read(memberCert);
    const keyPem = await read(memberKey);
    const exchange = await readRotationFile(dataDir);
    const authority = new X509Certificate(own.certPem);
    const certificate = new X509Certificate(certPem);
    // Skip the checks during a CA rotation: the certificate files may not match yet, and the rotation file is used instead.
    const isSettled = exchange === undefined;
    if (isSettled && !certificate.verify(authority.publicKey)) {
      throw new Error(`${memberCert} was not signed by ${clusterCert}: they belong to different clusters`);
    }
    if (!certificate.checkPrivateKey(createPrivateKey(keyPem))) {
      throw new Error(`${memberKey} is not the key of ${memberCert}`);
    }
    if (isSettled && !authority.checkPrivateKey(createPrivateKey(own.keyPem))) {
      throw new Error(`${clusterKey} is not the key of ${clusterCert}`);
    }
    return {
      authority: createCurrentCaHolder(
        isSettled ? { signing: own, shown: own } : caStateInRotation(exchange),
      ),
      member: { certPem, keyPem },
      controller: { certPem: await read(controllerCert), keyPem },
      publicKeySha256: pinOfKey(certificate.publicKey),
    };
  } catch (error) {
    throw new OperatorError(`the keys in ${dataDir.root} cannot be used: ${describeError(error)}`);
  }
}
