// generated from crds/image-remote.yaml; do not edit
import type { ObjectMeta } from '../meta.ts';
import type { IdentityStatus } from './identity.ts';

/**
 * An image server for all namespaces. Members may reach it at any address, including private ones, which an Image's own URL may not use. LXD: a remote with the protocol simplestreams or oci.
 */
export interface ImageRemote {
  apiVersion: string;
  kind: string;
  metadata: ObjectMeta;
  spec: ImageRemoteSpec;
  status?: ImageRemoteStatus | undefined;
}
/**
 * The server.
 */
export interface ImageRemoteSpec {
  /**
   * The URL that contains streams/v1/index.json; for a registry, the prefix of its image names. With http://, anyone on the network path can change what is downloaded.
   */
  url: string;
  /**
   * simplestreams: a server of system images. oci: a registry of application images, which uses the Secret registry-credentials in the Image's namespace if it exists. Default simplestreams.
   */
  protocol?: ('simplestreams' | 'oci') | undefined;
  /**
   * CA certificates in PEM that verify the server. Default: the host's CAs.
   */
  caBundle?: string | undefined;
  /**
   * A free-form description.
   */
  description?: string | undefined;
}
export type ImageRemoteStatus = IdentityStatus;
