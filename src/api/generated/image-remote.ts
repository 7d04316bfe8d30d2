// generated from crds/image-remote.yaml; do not edit
import type { Condition, ObjectMeta } from '../meta.ts';

/**
 * A server that images can be fetched from, for all namespaces. Members ask it under any address that it has, also one of their own network, which an Image alone cannot have them do. LXD: a remote with the protocol simplestreams or oci.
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
   * The folder that has streams/v1/index.json in it; of a registry, what the names of its images begin with. With http:// whoever is on the way can change what is fetched.
   */
  url: string;
  /**
   * simplestreams: a server of system images. oci: a registry of application images, which are fetched with the Secret registry-credentials of the Image's namespace if there is one. Default simplestreams.
   */
  protocol?: ('simplestreams' | 'oci') | undefined;
  /**
   * The authorities in PEM that vouch for the server. Default those of the host.
   */
  caBundle?: string | undefined;
  /**
   * A note for people.
   */
  description?: string | undefined;
}
/**
 * Nothing is reported yet.
 */
export interface ImageRemoteStatus {
  /**
   * Statements of controllers about this object. Each has one owner.
   */
  conditions?: Condition[] | undefined;
}
