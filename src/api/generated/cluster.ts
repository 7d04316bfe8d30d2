// generated from crds/cluster.yaml; do not edit
import type { Condition, ObjectMeta } from '../meta.ts';

/**
 * The cluster-wide settings. There is exactly one Cluster, named "cluster", which `musterd init` creates. An omitted field has its documented default, even if an upgrade changes that default.
 */
export interface Cluster {
  apiVersion: string;
  kind: string;
  metadata: ObjectMeta;
  spec?: ClusterSpec | undefined;
  status?: ClusterStatus | undefined;
}
/**
 * The desired settings.
 */
export interface ClusterSpec {
  /**
   * The port on which members serve NetworkZones, if there are any. Default 8853. LXD: core.dns_address.
   */
  zonePort?: number | undefined;
  /**
   * wireguard sends the VXLAN and GRE traffic between members through WireGuard, and drops it in clear text. Every member needs wireguard-tools, and there must be no network of type ovn. Default none.
   */
  tunnelEncryption?: ('none' | 'wireguard') | undefined;
  /**
   * The UDP port of the members' WireGuard tunnels. Default 51821.
   */
  wireGuardPort?: number | undefined;
  /**
   * The number of database voters: an odd number of 3 or more; default 3. A cluster of one or two members has one voter. 3 voters survive the loss of one, and 5 the loss of two. LXD: cluster.max_voters.
   */
  maxVoters?: number | undefined;
  /**
   * The number of Raft stand-bys, which replicate the database without voting and can replace a voter; 0 to 5, default 2. LXD: cluster.max_standby.
   */
  maxStandby?: number | undefined;
  /**
   * A member without a heartbeat for this many seconds is Offline. At least 11; default 20. Liveness is checked at least twice in this interval. LXD: cluster.offline_threshold.
   */
  offlineThresholdSeconds?: number | undefined;
  trash?: ClusterTrash | undefined;
  /**
   * Seconds without a heartbeat after which a member counts as failed and its healable instances are healed; never before it is Offline. 0, the default, disables healing. LXD: cluster.healing_threshold.
   */
  healingThresholdSeconds?: number | undefined;
  healing?: ClusterHealing | undefined;
  /**
   * The number of members that keep a copy of each image; -1 for all, default 3. A smaller cluster keeps a copy on every member. Lowering the number deletes nothing. LXD: cluster.images_minimal_replica.
   */
  imagesMinimalReplica?: number | undefined;
  /**
   * Hours between update checks for Images with autoUpdate; default 6, 0 for never. LXD: images.auto_update_interval.
   */
  imagesAutoUpdateHours?: number | undefined;
  /**
   * Days after which an unused cached Image is deleted; default 10, 0 for never. LXD: images.remote_cache_expiry.
   */
  imagesCacheExpiryDays?: number | undefined;
  rebalancing?: ClusterRebalancing | undefined;
  /**
   * The lifetime of a join token: numbers with the units S, M, H, d, w, m (months) and y, each unit at most once, as in "1d 3H". Default "3H"; empty for no expiry. LXD: cluster.join_token_expiry.
   */
  joinTokenExpiry?: string | undefined;
  placement?: ClusterPlacement | undefined;
  /**
   * Servers outside the public Internet from which GitRepositories in all namespaces may be fetched. Passwords are sent over http:// only to these. A repository in muster-system needs no entry.
   *
   * @maxItems 100
   */
  gitServers?: string[] | undefined;
  /**
   * Grants instances access to host resources. Without a grant, an instance gets none, whatever its spec or profiles request. A running instance keeps revoked access until its next start. A Restriction can limit a namespace further. LXD: restricted.devices.disk.paths.
   *
   * @maxItems 500
   */
  hostAccess?: ClusterHostAcces[] | undefined;
  /**
   * The CPU model that virtual machines see, so that they can move live between different hosts. A VM uses the first entry that matches the member on which it boots, and keeps it until it stops. Without a match it sees the host's CPU.
   *
   * @maxItems 64
   */
  cpuBaselines?: ClusterCpuBaseline[] | undefined;
  acme?: ClusterAcme | undefined;
  virtualAddress?: ClusterVirtualAddress | undefined;
  ovn?: ClusterOvn | undefined;
  shutdown?: ClusterShutdown | undefined;
  upgrade?: ClusterUpgrade | undefined;
  upgradeHold?: ClusterUpgradeHold | undefined;
  oidc?: ClusterOidc | undefined;
  lxdAPI?: ClusterLxdAPI | undefined;
  proxy?: ClusterProxy | undefined;
}
/**
 * Keeps erased disks, so that they can be restored.
 */
export interface ClusterTrash {
  /**
   * How long a disk is kept. A change applies to disks that are erased afterwards. 0 turns the trash off. Default 24.
   */
  retentionHours?: number | undefined;
}
/**
 * Concurrency and fencing requirements of healing.
 */
export interface ClusterHealing {
  /**
   * The number of members that are fenced at a time; the others wait. Default 1.
   */
  maxMembers?: number | undefined;
  /**
   * The number of healed instances that are created and started at a time. Default 10.
   */
  maxInstances?: number | undefined;
  /**
   * How long the cluster waits for the members that are late after all hosts were off, before it heals their instances or moves their Ceph data. Default 600.
   */
  coldStartSeconds?: number | undefined;
  /**
   * Requires a watchdog, a FenceDevice or an operator's confirmation before instances start elsewhere. Default false: on a member without a FenceDevice, the expiry of the run leases is enough.
   */
  requireFencing?: boolean | undefined;
}
/**
 * Moves instances from the most loaded member to less loaded ones. A member's load is the mean of the shares of its CPUs and memory that instances reserve.
 */
export interface ClusterRebalancing {
  /**
   * Enables rebalancing. Each move restarts an instance. Default false.
   */
  enabled?: boolean | undefined;
  /**
   * The minimum difference between two members' loads, in percentage points; default 20. Incus: cluster.rebalance.threshold.
   */
  thresholdPercent?: number | undefined;
  /**
   * How long the difference must last; default 300.
   */
  holdSeconds?: number | undefined;
  /**
   * The minimum by which a move must reduce the difference, in percentage points; default 2.
   */
  minimumGainPercent?: number | undefined;
  /**
   * How long an instance is exempt from rebalancing after a move; default 21600 (six hours). Incus: cluster.rebalance.cooldown.
   */
  cooldownSeconds?: number | undefined;
  /**
   * The number of moves in one round, after which holdSeconds starts again; default 1. Incus: cluster.rebalance.batch.
   */
  maxMoves?: number | undefined;
}
/**
 * How members are chosen for instances.
 */
export interface ClusterPlacement {
  /**
   * The limit for the sum of resources.cpus on a member, as a percentage of its CPUs; default 1000.
   */
  cpuPercent?: number | undefined;
  /**
   * The limit for the sum of resources.memory on a member, as a percentage of its memory for instances; default 100.
   */
  memoryPercent?: number | undefined;
  /**
   * The limit for the sum of root disk and volume sizes in a pool on a member, as a percentage of the pool's size; default 100.
   */
  diskPercent?: number | undefined;
  /**
   * Expressions that must all be true for a member to be chosen. They are skipped when an instance names its member. LXD: instances.placement.scriptlet.
   *
   * @maxItems 8
   */
  filters?: ClusterPlacementFilter[] | undefined;
  /**
   * The member with the highest score is preferred; later scores break ties.
   *
   * @maxItems 8
   */
  scores?: ClusterPlacementScore[] | undefined;
}
/**
 * One expression.
 */
export interface ClusterPlacementFilter {
  /**
   * The name shown in placement explanations.
   */
  name: string;
  /**
   * A CEL expression of type bool over member, instance and reason.
   */
  expression: string;
}
/**
 * One expression.
 */
export interface ClusterPlacementScore {
  /**
   * The name shown in placement explanations.
   */
  name: string;
  /**
   * A CEL expression of type int over member, instance and reason.
   */
  expression: string;
}
/**
 * A grant for some instances or networks.
 */
export interface ClusterHostAcces {
  /**
   * The instances that get the grant, each "NAMESPACE/NAME", "NAMESPACE/*" or "*" for all.
   *
   * @minItems 1
   * @maxItems 500
   */
  instances?: string[] | undefined;
  /**
   * Limits the grant to the instance with this UID, so that a later one of the same name does not inherit it. Automatic grants have it.
   */
  instanceUID?: string | undefined;
  /**
   * When lxdAPI.grantIn last extended this grant. LXD's API removes such a grant once its instance is gone.
   */
  automaticSince?: string | undefined;
  /**
   * Host directories that disk devices may mount, including everything below them. Symbolic links below these directories are not followed, also after the grant is revoked.
   *
   * @maxItems 100
   */
  paths?: string[] | undefined;
  /**
   * Host device nodes that the instances may use, such as /dev/ttyUSB0.
   *
   * @maxItems 100
   */
  nodes?: string[] | undefined;
  /**
   * ZFS datasets that may be delegated to the instances, including their children.
   *
   * @maxItems 100
   */
  datasets?: string[] | undefined;
  /**
   * GPUs that the instances may use.
   *
   * @maxItems 100
   */
  gpus?: string[] | undefined;
  /**
   * PCI devices that may be passed through to virtual machines.
   *
   * @maxItems 100
   */
  pci?: string[] | undefined;
  /**
   * USB devices that the instances may use.
   *
   * @maxItems 100
   */
  usb?: string[] | undefined;
  /**
   * Allows containers an emulated TPM, which is a device of the host's kernel.
   */
  tpm?: boolean | undefined;
  /**
   * Host addresses that proxy devices may listen on or connect to, written as in the device, such as "tcp:0.0.0.0:8080". A port range also allows any part of the range.
   *
   * @maxItems 100
   */
  addresses?: string[] | undefined;
  /**
   * Allows virtual machines to use the huge pages that a member has reserved.
   */
  hugePages?: boolean | undefined;
  /**
   * Allows nested containers. Nesting exposes more of the host's kernel to the instance.
   */
  nesting?: boolean | undefined;
  /**
   * Allows privileged containers, whose root is the host's root. Grant this only to users whom you would trust with the host itself.
   */
  privileged?: boolean | undefined;
  /**
   * Kernel modules that containers may have the host load.
   *
   * @maxItems 200
   */
  kernelModules?: string[] | undefined;
  /**
   * Kernel parameters of the whole host that containers may set, to any value.
   *
   * @maxItems 200
   */
  sysctls?: string[] | undefined;
  /**
   * Host user IDs that raw.idmap may map into containers. LXD: restricted.idmap.uid.
   *
   * @maxItems 100
   */
  uids?: string[] | undefined;
  /**
   * Host group IDs that raw.idmap may map into containers. LXD: restricted.idmap.gid.
   *
   * @maxItems 100
   */
  gids?: string[] | undefined;
  /**
   * Allows raw.lxc, which can run programs as the host's root. Grant this only to users whom you would trust with the host itself.
   */
  rawLxc?: boolean | undefined;
  /**
   * The Networks that get rawDnsmasq.
   *
   * @minItems 1
   * @maxItems 500
   */
  networks?: string[] | undefined;
  /**
   * Allows these networks raw.dnsmasq, which can read files and run programs as the host's root.
   */
  rawDnsmasq?: boolean | undefined;
}
/**
 * A CPU model, and the members that offer it.
 */
export interface ClusterCpuBaseline {
  /**
   * A name from "qemu-system-x86_64 -cpu help", such as Skylake-Server-v4 or EPYC-Rome.
   */
  model: string;
  /**
   * Features to add to the model or remove from it, such as +md-clear or -xsaves. Nested virtualization is set with security.nesting of each instance instead.
   *
   * @maxItems 64
   */
  flags?: string[] | undefined;
  /**
   * Applies only to the members of this group. Default: all members.
   */
  clusterGroup?: string | undefined;
}
/**
 * A certificate from an ACME CA such as Let's Encrypt, which every member serves to clients that request one of the domains. It is renewed when a third of its lifetime is left. LXD: acme.*.
 */
export interface ClusterAcme {
  /**
   * The DNS names of the certificate. Without any, no certificate is requested or served.
   *
   * @maxItems 20
   */
  domains?: string[] | undefined;
  /**
   * Confirms that you agree to the CA's terms of service. No certificate is requested until this is true.
   */
  agreeToTerms?: boolean | undefined;
  /**
   * A contact address for the CA, which gets it with the next request for a certificate. Default none.
   */
  email?: string | undefined;
  /**
   * The https URL of the ACME directory. Default: Let's Encrypt.
   */
  directoryURL?: string | undefined;
  /**
   * CA certificates in PEM that verify the server of directoryURL. Default: the host's CAs.
   */
  caBundle?: string | undefined;
  /**
   * The port on which every member answers HTTP-01 challenges, on all its addresses. The CA always connects to port 80, so another port needs a forward or proxy. Default 80.
   */
  httpPort?: number | undefined;
  /**
   * Selects DNS-01: the name of a program that root has installed in acme-hooks in the data directory, on every member that can become the leader. Its arguments are "present" or "cleanup", the name of a TXT record, and its value.
   */
  dnsHook?: string | undefined;
  /**
   * How long to wait after the hook for the record to reach all name servers. Default 60.
   */
  dnsWaitSeconds?: number | undefined;
}
/**
 * A virtual IP address for API clients, held by a ready member; if that member fails, another takes over. Members that can hold it run keepalived, which must be installed. The Member's VirtualAddress condition reports the state.
 */
export interface ClusterVirtualAddress {
  /**
   * An unused IPv4 or IPv6 address in a subnet of the members that may hold it.
   */
  address: string;
  /**
   * The API port at that address. Default 8443.
   */
  port?: number | undefined;
  /**
   * The interface that gets the address. Default: on each member, the one with an address in the same subnet; a member without one never holds the address.
   */
  interface?: string | undefined;
  /**
   * The VRRP virtual router ID, 1 to 255. Set it if other routers on the network also use VRRP. Default 51.
   */
  routerID?: number | undefined;
}
/**
 * An external OVN deployment for networks of type ovn. For ssl addresses, the Secret ovn-client in muster-system must contain ca.crt, tls.crt and tls.key. Default: Muster runs the OVN databases.
 */
export interface ClusterOvn {
  /**
   * The servers of the northbound database. LXD: network.ovn.northbound_connection.
   *
   * @minItems 1
   * @maxItems 9
   */
  northbound: string[];
  /**
   * The servers of the southbound database.
   *
   * @minItems 1
   * @maxItems 9
   */
  southbound: string[];
}
/**
 * Prepares all hosts to be powered off: stops the instances in order, closes the shared pools, and stops Ceph. The shutdown ends, and the instances start again, when a host is back or when this field is removed. The cluster removes it when the shutdown has ended.
 */
export interface ClusterShutdown {
  /**
   * Any string, such as the time. Each new value starts one shutdown.
   */
  request: string;
  /**
   * Instances that still run after this time are killed. After half of it, they no longer wait for their turn. Default 600.
   */
  killAfterSeconds?: number | undefined;
}
/**
 * Updates the packages of all hosts, one at a time: each is evacuated, updated, rebooted if needed, and restored. Removing this field stops the upgrade at its current step.
 */
export interface ClusterUpgrade {
  /**
   * Any string, such as the time. A new value starts an upgrade, or resumes a paused one.
   */
  request: string;
  /**
   * Allows the upgrade of a single-member cluster, which stops its instances and API. Default false.
   */
  allowDowntime?: boolean | undefined;
}
/**
 * After an upgrade of Muster, the cluster holds its feature level, so that the previous release can be installed again. This sets when the hold ends, which cannot be undone.
 */
export interface ClusterUpgradeHold {
  /**
   * The hold ends once every member has run the new release for this long, and all are online. 0 does not hold the level, and -1 holds it until finish is set. Default 168, a week.
   */
  hours?: number | undefined;
  finish?: ClusterUpgradeHoldFinish | undefined;
}
/**
 * Ends the hold as soon as every member is online with the new release. It has no effect on later upgrades.
 */
export interface ClusterUpgradeHoldFinish {
  /**
   * The level to rise to, from status.upgradeHold.level.
   */
  level: number;
  /**
   * Members that are not waited for while they are offline. One that returns with the previous release is Blocked until it is upgraded.
   *
   * @maxItems 1000
   */
  withoutMembers?: string[] | undefined;
}
/**
 * An OpenID Connect provider whose ID tokens authenticate users, in addition to client certificates and ServiceAccount tokens. User and group names that begin with "system:" are never accepted from it. LXD: oidc.*.
 */
export interface ClusterOidc {
  /**
   * The provider's https URL. Its configuration is read from .well-known/openid-configuration below it, and the tokens' "iss" claim must match it exactly.
   */
  issuerURL: string;
  /**
   * The required audience ("aud") of the tokens.
   */
  clientID: string;
  /**
   * A Secret in muster-system whose key clientSecret is sent when the web page signs a user in, for providers that require one, such as Google. Default none: a public client. LXD: oidc.client.secret.
   */
  clientSecretName?: string | undefined;
  /**
   * The claim with the user's name. Default sub. With email, the address must be verified.
   */
  usernameClaim?: string | undefined;
  /**
   * A prefix for user names; "-" for none. Default: the issuer followed by "#", or none if the claim is email.
   */
  usernamePrefix?: string | undefined;
  /**
   * The claim with the user's groups; without it there are none.
   */
  groupsClaim?: string | undefined;
  /**
   * A prefix for group names. Default none.
   */
  groupsPrefix?: string | undefined;
  /**
   * Maps the provider's groups to additional groups in the cluster, from each user's next request on. LXD: lxc auth identity-provider-group.
   *
   * @maxItems 500
   */
  groupMappings?: ClusterOidcGroupMapping[] | undefined;
  /**
   * CA certificates in PEM that verify the provider. Default: the host's CAs.
   */
  caBundle?: string | undefined;
}
/**
 * One group of the provider.
 */
export interface ClusterOidcGroupMapping {
  /**
   * The group as it appears in the claim, without groupsPrefix.
   */
  providerGroup: string;
  /**
   * The cluster groups that its users get.
   *
   * @maxItems 64
   */
  groups: string[];
}
/**
 * LXD's REST API, for lxc, incus and their libraries. Each member always serves it on a Unix socket.
 */
export interface ClusterLxdAPI {
  /**
   * Also serves /1.0 on the HTTPS port of every member. Default: false. LXD: core.https_address.
   */
  https?: boolean | undefined;
  /**
   * The namespaces in which an administrator's request to LXD's API grants the host access that it asks for, also through a profile. List only namespaces whose profiles no tenant can change. Default: none.
   *
   * @maxItems 500
   */
  grantIn?: string[] | undefined;
}
/**
 * The HTTP proxies through which members reach image servers, registries, Git servers, the identity provider, S3 and the ACME CA. Traffic between members and to linked clusters never uses them. LXD: core.proxy_*.
 */
export interface ClusterProxy {
  /**
   * The proxy for http:// URLs, such as http://proxy.example.com:3128. Default: musterd's variable http_proxy or HTTP_PROXY. LXD: core.proxy_http.
   */
  http?: string | undefined;
  /**
   * The proxy for https:// URLs, such as http://proxy.example.com:3128. Default: musterd's variable https_proxy or HTTPS_PROXY. LXD: core.proxy_https.
   */
  https?: string | undefined;
  /**
   * The servers that are reached directly. Default: musterd's variable no_proxy or NO_PROXY. LXD: core.proxy_ignore_hosts.
   *
   * @maxItems 256
   */
  ignoreHosts?: string[] | undefined;
  /**
   * A Secret in muster-system with the keys username and password, for the proxies in http and https (Basic authentication). Default none.
   */
  credentialsSecretName?: string | undefined;
}
/**
 * What the cluster's controllers and members report.
 */
export interface ClusterStatus {
  /**
   * The metadata.generation that this status describes; -1 until the object is first reconciled. A lower value than the object's generation means that the status is out of date.
   */
  observedGeneration?: number | undefined;
  /**
   * The cluster's unique id, fixed when it was created. LXD: volatile.uuid.
   */
  id?: string | undefined;
  /**
   * The feature level that all members support, which increases with releases. It rises when an upgrade is finished (see spec.upgradeHold), and never decreases.
   */
  featureLevel?: number | undefined;
  /**
   * The name of the database leader, which also runs the controllers.
   */
  leader?: string | undefined;
  /**
   * The number of members, in any state.
   */
  memberCount?: number | undefined;
  ovn?: ClusterStatusOvn | undefined;
  acme?: ClusterStatusAcme | undefined;
  shutdown?: ClusterStatusShutdown | undefined;
  upgrade?: ClusterStatusUpgrade | undefined;
  upgradeHold?: ClusterStatusUpgradeHold | undefined;
  /**
   * The members' WireGuard tunnels; absent without spec.tunnelEncryption.
   */
  wireGuardPeers?: ClusterStatusWireGuardPeer[] | undefined;
  /**
   * The number of database voters, including the leader.
   */
  voterCount?: number | undefined;
  /**
   * The state of cluster-wide work, such as obtaining certificates. A Cluster has no Ready condition. SettingsApplied is present, and False, while a field of the spec does not work; its message names the field.
   */
  conditions?: Condition[] | undefined;
}
/**
 * The state of OVN; absent while there is no network of type ovn.
 */
export interface ClusterStatusOvn {
  /**
   * Identifies the databases that Muster runs. A new value means that they were recreated.
   */
  id?: string | undefined;
  /**
   * OVN's own CA certificate, in PEM.
   */
  authority?: string | undefined;
  /**
   * The members that run OVN's databases and northd.
   */
  databases?: ClusterStatusOvnDatabase[] | undefined;
  /**
   * Servers that are still in the databases' Raft configuration, and will be removed.
   */
  retired?: string[] | undefined;
  /**
   * The members' tunnel endpoints. Instances may not send tunnel traffic to them.
   */
  tunnelAddresses?: string[] | undefined;
}
/**
 * One entry.
 */
export interface ClusterStatusOvnDatabase {
  /**
   * The name of the Member.
   */
  member: string;
  /**
   * The IP address on which it serves them.
   */
  address: string;
  /**
   * When the member was chosen. Any older database files on it are invalid.
   */
  since: string;
  /**
   * Whether this member bootstraps the databases, which the others then join.
   */
  isFounder?: boolean | undefined;
}
/**
 * The state of the certificate for spec.acme; see also the ACMECertificateIssued condition.
 */
export interface ClusterStatusAcme {
  /**
   * When the current certificate expires.
   */
  expiresAt?: string | undefined;
  /**
   * The time of the next request to the CA.
   */
  nextAttemptAt?: string | undefined;
  /**
   * The number of requests since the last success, or the last change of the settings.
   */
  attempts?: number | undefined;
  /**
   * A digest of the settings used for the last request.
   */
  settings?: string | undefined;
  /**
   * The ACME directory whose rate limit lasts until nextAttemptAt. Changing other settings does not end the wait.
   */
  limitedBy?: string | undefined;
}
/**
 * The progress of spec.shutdown.
 */
export interface ClusterStatusShutdown {
  /**
   * The spec.shutdown.request of this shutdown.
   */
  request: string;
  /**
   * Down: the hosts may be powered off. Ended: the cluster is in service again.
   */
  state: 'StoppingInstances' | 'ClosingPools' | 'StoppingCeph' | 'Down' | 'Ended';
  /**
   * When it entered this state.
   */
  since: string;
  /**
   * What the shutdown is waiting for, or why it ended.
   */
  message: string;
  /**
   * The members that were in service when it began. The restart of one of them ends it.
   */
  members?: string[] | undefined;
  /**
   * What did not stop cleanly, in at most 100 entries.
   */
  problems?: string[] | undefined;
}
/**
 * The progress of spec.upgrade.
 */
export interface ClusterStatusUpgrade {
  /**
   * The spec.upgrade.request of this upgrade.
   */
  request: string;
  /**
   * Paused means that a step failed or timed out; a new request resumes the upgrade.
   */
  state: 'Running' | 'Paused' | 'Completed';
  /**
   * The member that is being upgraded. Absent between two members.
   */
  member?: string | undefined;
  /**
   * The current step on that member.
   */
  step?: ('Evacuating' | 'Updating' | 'Rebooting' | 'Restoring') | undefined;
  /**
   * When this step, or the wait for the next member, began.
   */
  since: string;
  /**
   * What the upgrade is doing or waiting for, or why it is paused.
   */
  message: string;
  /**
   * The members that have been upgraded.
   */
  done?: string[] | undefined;
}
/**
 * Present while a member supports a higher feature level than the cluster's. A leader of 0.4.0 neither updates nor removes it.
 */
export interface ClusterStatusUpgradeHold {
  /**
   * The feature level of the new release.
   */
  level: number;
  /**
   * When the hold ends by itself. Absent until every member is upgraded, or if the hold is unlimited.
   */
  until?: string | undefined;
  /**
   * What the end of the hold waits for.
   */
  message?: string | undefined;
  /**
   * What an administrator must do before the hold can end.
   */
  blockers?: string[] | undefined;
  /**
   * The fixes and features that need the new level.
   */
  waiting?: string[] | undefined;
}
/**
 * One member.
 */
export interface ClusterStatusWireGuardPeer {
  /**
   * The name of the Member.
   */
  member: string;
  /**
   * Its IPv4 address inside the tunnels.
   */
  address: string;
  /**
   * The IP address at which the others reach it; absent if that is not known.
   */
  endpoint?: string | undefined;
  /**
   * Its public key; absent until it has reported one.
   */
  publicKey?: string | undefined;
}
