// generated from crds/cluster.yaml; do not edit
import type { Condition, ObjectMeta } from '../meta.ts';

/**
 * The settings that hold for the whole cluster. There is exactly one, named "cluster"; `musterd init` creates it. A field that is left out has its documented default, also after an upgrade changes that default.
 */
export interface Cluster {
  apiVersion: string;
  kind: string;
  metadata: ObjectMeta;
  spec?: ClusterSpec | undefined;
  status?: ClusterStatus | undefined;
}
/**
 * The settings that you want.
 */
export interface ClusterSpec {
  /**
   * The port at which members serve NetworkZones, once there is one. Default 8853. LXD: core.dns_address.
   */
  zonePort?: number | undefined;
  /**
   * How many members hold a voting copy of the database. An odd number of 3 or more; default 3. With one or two members there is one voter. 3 voters survive the loss of one, 5 of two. LXD: cluster.max_voters.
   */
  maxVoters?: number | undefined;
  /**
   * How many members hold a copy of the database without a vote, ready to become a voter; 0 to 5, default 2. LXD: cluster.max_standby.
   */
  maxStandby?: number | undefined;
  /**
   * A member from which nothing was heard for this many seconds is Offline. At least 11; default 20. Liveness is checked at half this interval or oftener. LXD: cluster.offline_threshold.
   */
  offlineThresholdSeconds?: number | undefined;
  /**
   * After how many seconds of silence a member has failed, and healing of its healable instances begins; never sooner than it is Offline. 0, the default, turns healing off. LXD: cluster.healing_threshold.
   */
  healingThresholdSeconds?: number | undefined;
  healing?: ClusterHealing | undefined;
  /**
   * On how many members each image is kept; -1 for all of them, default 3. A cluster of fewer members keeps it on every one. Lowering the number deletes nothing. LXD: cluster.images_minimal_replica.
   */
  imagesMinimalReplica?: number | undefined;
  /**
   * Every how many hours the remote of an Image with autoUpdate is asked for a newer version; default 6, 0 for never. LXD: images.auto_update_interval.
   */
  imagesAutoUpdateHours?: number | undefined;
  /**
   * After how many days without an instance a cached Image is deleted; default 10, 0 for never. LXD: images.remote_cache_expiry.
   */
  imagesCacheExpiryDays?: number | undefined;
  rebalancing?: ClusterRebalancing | undefined;
  /**
   * How long a join token is good for: numbers with the units S, M, H, d, w, m (months) and y, each unit at most once, as in "1d 3H". Default "3H"; empty for ever. LXD: cluster.join_token_expiry.
   */
  joinTokenExpiry?: string | undefined;
  placement?: ClusterPlacement | undefined;
  /**
   * Where GitRepositories of all namespaces may be fetched from although it is not on the public Internet. Passwords are sent over http:// only to these.
   *
   * @maxItems 100
   */
  gitServers?: string[] | undefined;
  /**
   * What instances may have of their members beyond their own disk, addresses and share. Without an entry here nobody gets any of it, whatever an Instance or Profile says. What is taken back stays with what runs until its next start. A Restriction can forbid a namespace more. LXD: restricted.devices.disk.paths.
   *
   * @maxItems 500
   */
  hostAccess?: ClusterHostAcces[] | undefined;
  /**
   * The processor that virtual machines see, so that they can move live between unlike members. A machine takes the first entry that fits the member on which it boots, and keeps it until it is stopped. Without one it sees the processor of that member.
   *
   * @maxItems 64
   */
  cpuBaselines?: ClusterCpuBaseline[] | undefined;
  acme?: ClusterAcme | undefined;
  virtualAddress?: ClusterVirtualAddress | undefined;
  ovn?: ClusterOvn | undefined;
  upgrade?: ClusterUpgrade | undefined;
  oidc?: ClusterOidc | undefined;
  proxy?: ClusterProxy | undefined;
}
/**
 * How much is healed at once, and on what proof.
 */
export interface ClusterHealing {
  /**
   * How many members are fenced at a time; the others wait for their turn. Default 1.
   */
  maxMembers?: number | undefined;
  /**
   * How many healed instances are being made and started at a time. Default 10.
   */
  maxInstances?: number | undefined;
  /**
   * Whether it takes a watchdog, a FenceDevice or the word of a person before instances start elsewhere. Default false: the end of their run leases is enough, on a member without a FenceDevice.
   */
  requireFencing?: boolean | undefined;
}
/**
 * Moves instances from the fullest member to emptier ones. A member's load is the mean of the shares of its CPUs and memory that instances reserve.
 */
export interface ClusterRebalancing {
  /**
   * Whether it happens. Each move restarts an instance. Default false.
   */
  enabled?: boolean | undefined;
  /**
   * By how many points the loads of two members must differ; default 20. Incus: cluster.rebalance.threshold.
   */
  thresholdPercent?: number | undefined;
  /**
   * For how long they must have differed so; default 300.
   */
  holdSeconds?: number | undefined;
  /**
   * By how many points a move must narrow the difference; default 2.
   */
  minimumGainPercent?: number | undefined;
  /**
   * For how long an instance is left alone after a move; default 21600, six hours. Incus: cluster.rebalance.cooldown.
   */
  cooldownSeconds?: number | undefined;
  /**
   * How many instances move in one round, after which the hold time begins anew; default 1. Incus: cluster.rebalance.batch.
   */
  maxMoves?: number | undefined;
}
/**
 * How members are chosen for instances.
 */
export interface ClusterPlacement {
  /**
   * How much of a member's CPUs the resources.cpus of its instances may add up to; default 1000.
   */
  cpuPercent?: number | undefined;
  /**
   * How much of the memory that a member has for instances their resources.memory may add up to; default 100.
   */
  memoryPercent?: number | undefined;
  /**
   * How much of a member's part of a pool the sizes of root disks and volumes may add up to; default 100.
   */
  diskPercent?: number | undefined;
  /**
   * Each has to be true for a member to be chosen. They are not asked when an instance names its member. LXD: instances.placement.scriptlet.
   *
   * @maxItems 8
   */
  filters?: ClusterPlacementFilter[] | undefined;
  /**
   * The member with the highest score is preferred; a later one decides between equals.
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
   * What explanations call it.
   */
  name: string;
  /**
   * CEL of type bool over member, instance and reason.
   */
  expression: string;
}
/**
 * One expression.
 */
export interface ClusterPlacementScore {
  /**
   * What explanations call it.
   */
  name: string;
  /**
   * CEL of type int over member, instance and reason.
   */
  expression: string;
}
/**
 * What some instances may have.
 */
export interface ClusterHostAcces {
  /**
   * Which ones, each "NAMESPACE/NAME", "NAMESPACE/*" or "*" for all.
   *
   * @minItems 1
   * @maxItems 500
   */
  instances: string[];
  /**
   * Folders of the members that their disks may show, with everything below them. Links in them lead nowhere.
   *
   * @maxItems 100
   */
  paths?: string[] | undefined;
  /**
   * Device nodes of the members that they may use, such as /dev/ttyUSB0.
   *
   * @maxItems 100
   */
  nodes?: string[] | undefined;
  /**
   * ZFS datasets of the members that may be delegated to them, with everything below.
   *
   * @maxItems 100
   */
  datasets?: string[] | undefined;
  /**
   * Graphics cards of the members that they may use.
   *
   * @maxItems 100
   */
  gpus?: string[] | undefined;
  /**
   * PCI devices of the members that virtual machines may take.
   *
   * @maxItems 100
   */
  pci?: string[] | undefined;
  /**
   * USB devices of the members that they may use.
   *
   * @maxItems 100
   */
  usb?: string[] | undefined;
  /**
   * Whether containers may have an emulated TPM, which is a device of the member's kernel.
   */
  tpm?: boolean | undefined;
  /**
   * Addresses of the members at which their proxies may listen, or to which they may connect, each as the proxy writes it, such as "tcp:0.0.0.0:8080". A range of ports allows each part of it.
   *
   * @maxItems 100
   */
  addresses?: string[] | undefined;
  /**
   * Whether virtual machines may take their memory from the huge pages that a member has set aside.
   */
  hugePages?: boolean | undefined;
  /**
   * Whether containers may run inside them. What runs inside sees more of the kernel, which is the member's.
   */
  nesting?: boolean | undefined;
  /**
   * Whether root inside them may be root on the member. Allow it only to whom you would give the member itself.
   */
  privileged?: boolean | undefined;
}
/**
 * A processor, and the members that offer it.
 */
export interface ClusterCpuBaseline {
  /**
   * A name from "qemu-system-x86_64 -cpu help", such as Skylake-Server-v4 or EPYC-Rome.
   */
  model: string;
  /**
   * Only for the members of this group. By default for all.
   */
  clusterGroup?: string | undefined;
}
/**
 * A certificate from an ACME authority such as Let's Encrypt, which every member shows to clients that ask for one of the domains. It is renewed when a third of its life is left. LXD: acme.*.
 */
export interface ClusterAcme {
  /**
   * The names that the certificate carries. Without any, none is asked for or shown.
   *
   * @maxItems 20
   */
  domains?: string[] | undefined;
  /**
   * That you agree to the authority's terms of service. Nothing is asked for until it is true.
   */
  agreeToTerms?: boolean | undefined;
  /**
   * Where the authority may write to you. Default nowhere.
   */
  email?: string | undefined;
  /**
   * The directory of the authority, https. Default that of Let's Encrypt.
   */
  directoryURL?: string | undefined;
  /**
   * The authorities in PEM that vouch for the server of directoryURL. Default those of the host.
   */
  caBundle?: string | undefined;
  /**
   * Where every member answers HTTP-01, on all its addresses. The authority asks port 80 of the domain, so another one needs something in between. Default 80.
   */
  httpPort?: number | undefined;
  /**
   * Chooses DNS-01: the name of a program that root has put into the folder acme-hooks of the data directory, on every member that can lead. It is run with "present" or "cleanup", the name of a TXT record and its value.
   */
  dnsHook?: string | undefined;
  /**
   * How long the name servers may take after the hook until all have the record. Default 60.
   */
  dnsWaitSeconds?: number | undefined;
}
/**
 * One more address for the API, which is always held by a member that is ready: when that one fails, another takes it. Each member that can hold it runs keepalived for it, which has to be installed there; the condition VirtualAddress of the Member says how it stands. It is for clients only.
 */
export interface ClusterVirtualAddress {
  /**
   * An IPv4 or IPv6 address that nobody else uses, in a subnet of the members that may hold it.
   */
  address: string;
  /**
   * The port of the API there. Default 8443.
   */
  port?: number | undefined;
  /**
   * The interface of the members that gets the address. Default: on each member the one that has an address in the same subnet; a member without one never holds it.
   */
  interface?: string | undefined;
  /**
   * The VRRP virtual router, 1 to 255: to be chosen where other routers on that network use VRRP too. Default 51.
   */
  routerID?: number | undefined;
}
/**
 * An OVN that somebody else runs, for the networks of type ovn. For ssl addresses the Secret ovn-client in muster-system holds ca.crt, tls.crt and tls.key. Default: Muster runs OVN's databases itself.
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
 * Updates the packages of all hosts, one after the other: each is evacuated, updated, rebooted if that is needed, and restored. Taken away, it ends where it is.
 */
export interface ClusterUpgrade {
  /**
   * Any text, such as the time. A new one begins an upgrade, or lets one go on that has paused.
   */
  request: string;
  /**
   * Whether a cluster of one member is upgraded, whose instances and API stop meanwhile. Default false.
   */
  allowDowntime?: boolean | undefined;
}
/**
 * An identity provider whose ID tokens log people in, besides client certificates and tokens of ServiceAccounts. Names and groups that begin with "system:" are never taken from it. LXD: oidc.*.
 */
export interface ClusterOidc {
  /**
   * Where the provider is, https. Its configuration is read from .well-known/openid-configuration below it, and "iss" of the tokens must be the same text.
   */
  issuerURL: string;
  /**
   * For whom the tokens must be issued ("aud").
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
   * Put before the name; "-" is none. Default: the issuer and "#", and none for the claim email.
   */
  usernamePrefix?: string | undefined;
  /**
   * The claim with the user's groups; without it there are none.
   */
  groupsClaim?: string | undefined;
  /**
   * Put before each group. Default none.
   */
  groupsPrefix?: string | undefined;
  /**
   * Puts those who are in a group of the provider into groups of the cluster too, from their next request on. LXD: lxc auth identity-provider-group.
   *
   * @maxItems 500
   */
  groupMappings?: ClusterOidcGroupMapping[] | undefined;
  /**
   * The authorities in PEM that vouch for the provider. Default those of the host.
   */
  caBundle?: string | undefined;
}
/**
 * One group of the provider.
 */
export interface ClusterOidcGroupMapping {
  /**
   * As it stands in the claim, without groupsPrefix.
   */
  providerGroup: string;
  /**
   * The groups that its users are in.
   *
   * @maxItems 64
   */
  groups: string[];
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
   * The metadata.generation that this was worked out for; -1 until it was looked at for the first time. Older than the object's means that the status is not about what the spec says now.
   */
  observedGeneration?: number | undefined;
  /**
   * The cluster's unique id, fixed when it was created. LXD: volatile.uuid.
   */
  id?: string | undefined;
  /**
   * What all members can do, as a number that rises from release to release. It follows when the last live member has been upgraded, and never falls.
   */
  featureLevel?: number | undefined;
  /**
   * The name of the member that leads the database and runs the controllers.
   */
  leader?: string | undefined;
  /**
   * How many members the cluster has, in whatever state.
   */
  memberCount?: number | undefined;
  ovn?: ClusterStatusOvn | undefined;
  acme?: ClusterStatusAcme | undefined;
  upgrade?: ClusterStatusUpgrade | undefined;
  /**
   * How many members vote in the database, the leader included.
   */
  voterCount?: number | undefined;
  /**
   * Ready is True when as many members vote and stand by as the settings ask for and the cluster's size allows. Each condition has one owner and says in its message what is missing and what would help.
   */
  conditions?: Condition[] | undefined;
}
/**
 * How OVN is run; absent while there is no network of type ovn.
 */
export interface ClusterStatusOvn {
  /**
   * Of the databases that Muster runs. Another one means that they were founded anew.
   */
  id?: string | undefined;
  /**
   * The certificate of OVN's own authority, in PEM.
   */
  authority?: string | undefined;
  /**
   * The members that run OVN's databases and northd.
   */
  databases?: ClusterStatusOvnDatabase[] | undefined;
  /**
   * Servers that the databases still count on, and are to forget.
   */
  retired?: string[] | undefined;
  /**
   * Where the tunnels of the members end. No instance may send to a tunnel there.
   */
  tunnelAddresses?: string[] | undefined;
}
/**
 * One of them.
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
   * When it was chosen. What it has from an earlier time is void.
   */
  since: string;
  /**
   * Whether it is to make the databases, which the others then join.
   */
  isFounder?: boolean | undefined;
}
/**
 * How the certificate of spec.acme stands; the condition ACMECertificateIssued says it in words.
 */
export interface ClusterStatusAcme {
  /**
   * The end of the certificate that there is.
   */
  expiresAt?: string | undefined;
  /**
   * When the authority is asked next.
   */
  nextAttemptAt?: string | undefined;
  /**
   * How often it has been asked since the last success, or the last change of the settings.
   */
  attempts?: number | undefined;
  /**
   * A digest of the settings with which it was asked last.
   */
  settings?: string | undefined;
  /**
   * The directory that has itself asked for the pause until nextAttemptAt, which no change of other settings ends.
   */
  limitedBy?: string | undefined;
}
/**
 * What has become of spec.upgrade.
 */
export interface ClusterStatusUpgrade {
  /**
   * What spec.upgrade.request said.
   */
  request: string;
  /**
   * Paused means that something has failed or taken too long; a new request lets it go on.
   */
  state: 'Running' | 'Paused' | 'Completed';
  /**
   * The member whose turn it is. Absent between two of them.
   */
  member?: string | undefined;
  /**
   * What is being done to that member.
   */
  step?: ('Evacuating' | 'Updating' | 'Rebooting' | 'Restoring') | undefined;
  /**
   * When this step, or the wait for the next member, began.
   */
  since: string;
  /**
   * What it does, what it waits for, or why it has paused.
   */
  message: string;
  /**
   * The members that are upgraded.
   */
  done?: string[] | undefined;
}
