// generated from crds/network-zone.yaml; do not edit
import type { Condition, ObjectMeta } from '../meta.ts';

/**
 * Publishes instance names to DNS servers outside the cluster. Every member is a hidden primary of the zone: it notifies the peers of each change and serves zone transfers, on the Cluster's zonePort.
 */
export interface NetworkZone {
  apiVersion: string;
  kind: string;
  metadata: ObjectMeta;
  spec: NetworkZoneSpec;
  status?: NetworkZoneStatus | undefined;
}
/**
 * The zone's content and its peers.
 */
export interface NetworkZoneSpec {
  /**
   * The Networks whose instances are published, as INSTANCE.NAMESPACE.ZONE. They must span the members. LXD: dns.zone.forward, dns.zone.reverse.ipv4 and dns.zone.reverse.ipv6 of a network.
   *
   * @maxItems 100
   */
  networks?: string[] | undefined;
  /**
   * Only the instances of this namespace, as INSTANCE.ZONE.
   */
  namespace?: string | undefined;
  /**
   * The zone's public name servers; the first is named in the SOA. LXD: dns.nameservers.
   *
   * @minItems 1
   * @maxItems 16
   */
  nameservers: string[];
  /**
   * The servers that may query and transfer the zone. Others get no response. LXD: peers.NAME.*.
   *
   * @minItems 1
   * @maxItems 32
   */
  peers: NetworkZonePeer[];
  /**
   * Custom records. An instance with the same name as a record is omitted.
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
   * A name of your choice.
   */
  name: string;
  /**
   * The peer's IPv4 or IPv6 address, for both its queries and notifications.
   */
  address: string;
  /**
   * The port for notifications. Default 53.
   */
  port?: number | undefined;
  /**
   * Requires TSIG (hmac-sha256) for transfers. The key is named ZONE_PEER, and is stored in base64 under that name in the Secret zone-keys in muster-system. Default false.
   */
  signed?: boolean | undefined;
}
/**
 * One record.
 */
export interface NetworkZoneRecord {
  /**
   * The name within the zone, or @ for the zone itself.
   */
  name: string;
  /**
   * The record type.
   */
  type: 'A' | 'AAAA' | 'CAA' | 'CNAME' | 'MX' | 'NS' | 'PTR' | 'SRV' | 'SSHFP' | 'TLSA' | 'TXT';
  /**
   * As in a zone file, such as "10 mail.example.org.".
   */
  value: string;
  /**
   * The record's TTL. Default 300.
   */
  ttlSeconds?: number | undefined;
}
/**
 * What the controllers and the members report.
 */
export interface NetworkZoneStatus {
  /**
   * The metadata.generation that this status describes; -1 until the object is first reconciled. A lower value than the object's generation means that the status is out of date.
   */
  observedGeneration?: number | undefined;
  /**
   * The SOA serial, which increases with each change of the records.
   */
  serial?: number | undefined;
  /**
   * Internal. A digest of the records at this serial.
   */
  digest?: string | undefined;
  /**
   * The number of records.
   */
  recordCount?: number | undefined;
  /**
   * The zone on each member. Each entry is written by that member.
   */
  members?: NetworkZoneStatusMember[] | undefined;
  /**
   * Published is True when the zone's networks exist. Ready is True when every online member serves the zone.
   */
  conditions?: Condition[] | undefined;
}
/**
 * The state on one member.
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
   * The metadata.generation that the member has applied, or tried to apply.
   */
  observedGeneration?: number | undefined;
  /**
   * What went wrong, in one sentence.
   */
  message?: string | undefined;
}
