// generated from crds/network-zone.yaml; do not edit
import type { Condition, ObjectMeta } from '../meta.ts';

/**
 * The names of instances for DNS servers outside the cluster. Every member is a hidden primary of the zone: it tells the peers of each change and lets them transfer it, at the zonePort of the Cluster.
 */
export interface NetworkZone {
  apiVersion: string;
  kind: string;
  metadata: ObjectMeta;
  spec: NetworkZoneSpec;
  status?: NetworkZoneStatus | undefined;
}
/**
 * What is in the zone, and who gets it.
 */
export interface NetworkZoneSpec {
  /**
   * The Networks whose instances are in it, as INSTANCE.NAMESPACE.ZONE. They have to span the members. LXD: dns.zone.forward, dns.zone.reverse.ipv4 and dns.zone.reverse.ipv6 of a network.
   *
   * @maxItems 100
   */
  networks?: string[] | undefined;
  /**
   * Only the instances of this namespace, as INSTANCE.ZONE.
   */
  namespace?: string | undefined;
  /**
   * The servers that the world asks; the first is named in the SOA. LXD: dns.nameservers.
   *
   * @minItems 1
   * @maxItems 16
   */
  nameservers: string[];
  /**
   * The servers that may ask for it. Nobody else gets an answer. LXD: peers.NAME.*.
   *
   * @minItems 1
   * @maxItems 32
   */
  peers: NetworkZonePeer[];
  /**
   * Records of your own. An instance with the name of one is left out.
   *
   * @maxItems 2000
   */
  records?: NetworkZoneRecord[] | undefined;
}
/**
 * One secondary.
 */
export interface NetworkZonePeer {
  /**
   * Any word.
   */
  name: string;
  /**
   * The IPv4 or IPv6 address from which it asks, and at which it is told of changes.
   */
  address: string;
  /**
   * Where it is told of changes. Default 53.
   */
  port?: number | undefined;
  /**
   * Whether transfers need TSIG (hmac-sha256). The key is called ZONE_PEER, and stands under that name in the Secret zone-keys in muster-system, in base64. Default false.
   */
  signed?: boolean | undefined;
}
/**
 * One record.
 */
export interface NetworkZoneRecord {
  /**
   * Within the zone, or @ for the zone itself.
   */
  name: string;
  /**
   * The kind of record.
   */
  type: 'A' | 'AAAA' | 'CAA' | 'CNAME' | 'MX' | 'NS' | 'PTR' | 'SRV' | 'SSHFP' | 'TLSA' | 'TXT';
  /**
   * As in a zone file, such as "10 mail.example.org.".
   */
  value: string;
  /**
   * For how long it may be cached. Default 300.
   */
  ttlSeconds?: number | undefined;
}
/**
 * What the controllers and the members report.
 */
export interface NetworkZoneStatus {
  /**
   * The metadata.generation that this was worked out for; -1 until it was looked at for the first time. Older than the object's means that the status is not about what the spec says now.
   */
  observedGeneration?: number | undefined;
  /**
   * Of the SOA. It rises with each change of the records.
   */
  serial?: number | undefined;
  /**
   * Of the records that the serial stands for.
   */
  digest?: string | undefined;
  /**
   * How many records it has.
   */
  recordCount?: number | undefined;
  /**
   * The zone on each member. Each entry is written by that member.
   */
  members?: NetworkZoneStatusMember[] | undefined;
  /**
   * Published is True when its networks are there; Ready when every member that is online serves it.
   */
  conditions?: Condition[] | undefined;
}
/**
 * One member's part.
 */
export interface NetworkZoneStatusMember {
  /**
   * The name of the Member.
   */
  name: string;
  /**
   * Created: it is served. Unavailable: a key is missing. Errored: see the message.
   */
  state: 'Created' | 'Pending' | 'Unavailable' | 'Errored' | 'Deleting';
  /**
   * The metadata.generation that the member has carried out, or tried to.
   */
  observedGeneration?: number | undefined;
  /**
   * What went wrong, in one sentence.
   */
  message?: string | undefined;
}
