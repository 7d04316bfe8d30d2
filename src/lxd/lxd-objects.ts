// The objects of LXD and Incus, as their API and their backups have them. Only the fields that Muster reads.

export type LxdConfigMap = Readonly<Record<string, string>>;
export type LxdDevices = Readonly<Record<string, LxdConfigMap>>;

export interface LxdObjectBase {
  readonly name: string;
  readonly description?: string | undefined;
  readonly config?: LxdConfigMap | null | undefined;
}

export interface LxdProfile extends LxdObjectBase {
  readonly devices?: LxdDevices | null | undefined;
}

export interface LxdInstance extends LxdProfile {
  readonly type?: string | undefined;
  readonly architecture?: string | undefined;
  readonly ephemeral?: boolean | undefined;
  readonly profiles?: readonly string[] | null | undefined;
  readonly expanded_config?: LxdConfigMap | null | undefined;
  readonly expanded_devices?: LxdDevices | null | undefined;
  readonly status?: string | undefined;
  /** The instance's member, or `none` outside a cluster. */
  readonly location?: string | undefined;
  readonly last_used_at?: string | undefined;
}

export interface LxdVolume extends LxdObjectBase {
  readonly type?: string | undefined;
  readonly content_type?: string | undefined;
  /** The API paths of the objects that use this object. */
  readonly used_by?: readonly string[] | null | undefined;
  readonly location?: string | undefined;
}

/** A snapshot of an instance or volume. Its name may start with the parent's name and a slash. */
export interface LxdSnapshot extends LxdObjectBase {
  readonly created_at?: string | undefined;
  readonly expires_at?: string | null | undefined;
  readonly stateful?: boolean | undefined;
}

/** An object with member-specific settings. */
export interface PerMember extends LxdObjectBase {
  readonly memberConfigs: Readonly<Record<string, LxdConfigMap>>;
}

export interface LxdPool extends PerMember {
  readonly driver: string;
}

export interface LxdNetwork extends PerMember {
  readonly type: string;
  readonly managed?: boolean | undefined;
}

export interface LxdAcl extends LxdObjectBase {
  readonly ingress?: readonly LxdConfigMap[] | null | undefined;
  readonly egress?: readonly LxdConfigMap[] | null | undefined;
}

export interface LxdImage {
  readonly fingerprint: string;
  readonly type?: string | undefined;
  readonly cached?: boolean | undefined;
  readonly aliases?: readonly { readonly name: string }[] | null | undefined;
  readonly properties?: LxdConfigMap | null | undefined;
}

export interface Translation<Spec> {
  readonly spec: Spec;
  /** The settings that have no equivalent, by LXD's name, such as `raw.lxc` or `device eth0: maas.subnet.ipv4`. */
  readonly left: readonly string[];
}
