// Members up to release 0.5.0 state some of these facts only in a message. No other decision may read a message. The writers keep
// these words for as long as such a member can be in the cluster, because it reads them too.
import { permanentFailureNote } from './image/image-source.ts';

interface Said {
  readonly message: string;
}

/** Now `status.awaitsDefinition` of an Instance. */
export function isAwaitsDefinitionMessage({ message }: Said): boolean {
  return message === '';
}

/** Now `status.updateRejected` of an Image. */
export function isUpdateRejectedMessage({ message }: Said): boolean {
  return message.endsWith(permanentFailureNote);
}

/** Now `status.rotationID` and `status.customCertificateSha256` of a Member. */
export function messageHasFingerprint(said: Said | undefined, fingerprint: string): boolean {
  return said?.message.includes(fingerprint) === true;
}

/** Now a cause in the API's answer. */
export function isNoQuorumMessage({ message }: Said): boolean {
  return message.includes('[NoQuorum]');
}
