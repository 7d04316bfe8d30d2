import type { OvnSigner } from '../../api/network/ovn.ts';
import { createAuthority, signPeerCertificate } from './certificates.ts';
import { createPrivateKeyPem, publicKeyPemOf } from './keys.ts';

export const ovnSigner: OvnSigner = {
  createKey() {
    const keyPem = createPrivateKeyPem();
    return { keyPem, publicKeyPem: publicKeyPemOf(keyPem) };
  },
  async createAuthority(nowMs) {
    const keyPem = createPrivateKeyPem();
    return { keyPem, certPem: await createAuthority('ovn', keyPem, nowMs) };
  },
  sign: signPeerCertificate,
};
