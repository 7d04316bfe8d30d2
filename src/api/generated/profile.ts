// generated from crds/profile.yaml; do not edit
import type { Condition, ObjectMeta } from '../meta.ts';
import type {
  InstanceSnapshots,
  InstanceResources,
  InstanceCloudInit,
  InstanceEnv,
  InstanceEnvFrom,
  InstanceFile,
  InstanceReadiness,
  InstanceBackup,
  InstanceLiveness,
  InstanceSecurity,
  InstanceLinux,
  InstanceRaw,
  InstanceMigration,
  InstanceDevice,
} from './instance.ts';

/**
 * Settings that several instances share. A change applies to every instance that uses the profile: immediately if possible, otherwise at the instance's next start.
 */
export interface Profile {
  apiVersion: string;
  kind: string;
  metadata: ObjectMeta;
  spec: ProfileSpec;
  status?: ProfileStatus | undefined;
}
/**
 * The settings.
 */
export interface ProfileSpec {
  /**
   * A free-form description.
   */
  description?: string | undefined;
  /**
   * What happens to the instance when its member is evacuated. auto, the default: refresh-migrate, or stop if it uses host devices. refresh-migrate: copied while it runs, and stopped only for the last changes. migrate: stopped, then moved. live-migrate: a virtual machine with migration.stateful keeps running, as with auto; others use refresh-migrate. stop: shut down until the member is restored. force-stop: the same, but killed. stateful-stop: like stop, but a virtual machine saves its memory state. An instance that no other member can take is stopped. LXD: cluster.evacuate.
   */
  evacuation?:
    | ('auto' | 'migrate' | 'live-migrate' | 'stop' | 'stateful-stop' | 'force-stop' | 'refresh-migrate')
    | undefined;
  snapshots?: ProfileSnapshots | undefined;
  resources?: ProfileResources | undefined;
  cloudInit?: ProfileCloudInit | undefined;
  /**
   * Environment variables, as in a Pod. They override envFrom and "environment.NAME" in config. A container's first process gets them at its next start, and exec and probes at once. In a VM, only exec and probes get them. An entry replaces that of an earlier profile with the same name.
   *
   * @maxItems 256
   */
  env?: ProfileEnv[] | undefined;
  /**
   * Secrets and ConfigMaps whose keys all become environment variables, as in a Pod. A later entry overrides an earlier one, and those of profiles come first.
   *
   * @maxItems 32
   */
  envFrom?: ProfileEnvFrom[] | undefined;
  /**
   * Directories on a tmpfs, with a file for each key of a Secret or ConfigMap. Their content follows changes atomically; a new directory appears at the next start. Entries with the same path share the directory, where a later file replaces an earlier one, and those of profiles come first. A VM needs its guest agent.
   *
   * @maxItems 64
   */
  files?: ProfileFile[] | undefined;
  readiness?: ProfileReadiness | undefined;
  backup?: ProfileBackup | undefined;
  liveness?: ProfileLiveness | undefined;
  boot?: ProfileBoot | undefined;
  security?: ProfileSecurity | undefined;
  linux?: ProfileLinux | undefined;
  raw?: ProfileRaw | undefined;
  migration?: ProfileMigration | undefined;
  /**
   * Additional settings: "environment.NAME" sets an environment variable in the instance, and "user.NAME" is for your own use. Other keys are refused: LXD's keys are either fields here, or not supported. The instance's own value overrides its profiles', and a later profile overrides an earlier one.
   */
  config?:
    | {
        [k: string]: string;
      }
    | undefined;
  /**
   * Disks, NICs and other devices, by a name of your choice. A device with the same name in a later profile, or in the instance, replaces the earlier one completely.
   */
  devices?:
    | {
        [k: string]: ProfileDevice;
      }
    | undefined;
}
/**
 * The start order of a namespace's instances on a member, the shutdown timeout, and a VM's firmware.
 */
export interface ProfileBoot {
  /**
   * What happens when the instance's host boots. true: the instance starts, even if it was stopped. false: it stays stopped until it is started. Default: it starts if running is true. LXD: boot.autostart.
   */
  autostart?: boolean | undefined;
  /**
   * What happens when the instance exits or powers off by itself. Always: it is restarted. Never: it stays stopped until it is started. OnFailure, only for containers: it stays stopped after the exit code 0 or a poweroff. Default Always. Incus: boot.autorestart.
   */
  restartPolicy?: ('Always' | 'OnFailure' | 'Never') | undefined;
  /**
   * When several instances start, move or stop together, those with a higher priority start first and stop last; default 0. Instances with the same priority run in parallel. LXD: boot.autostart.priority.
   */
  priority?: number | undefined;
  /**
   * How long instances with a lower priority wait after this one has started, 0 to 3600; default 0. LXD: boot.autostart.delay.
   */
  delaySeconds?: number | undefined;
  /**
   * What a virtual machine boots with, from its next start. Default UEFI. BIOS cannot be combined with security.secureBoot. No effect on containers. LXD: security.csm.
   */
  firmware?: ('UEFI' | 'BIOS') | undefined;
  /**
   * How long the instance may take to shut down before it is killed, 0 to 3600; default 30. LXD: boot.host_shutdown_timeout.
   */
  stopSeconds?: number | undefined;
}
/**
 * What the controllers report.
 */
export interface ProfileStatus {
  /**
   * The metadata.generation that this status describes; -1 until the object is first reconciled. A lower value than the object's generation means that the status is out of date.
   */
  observedGeneration?: number | undefined;
  /**
   * The number of instances that use it.
   */
  usedByCount?: number | undefined;
  /**
   * Resolved is True when the pools and networks that it refers to exist. InUse is True while an instance uses it.
   */
  conditions?: Condition[] | undefined;
}
export type ProfileSnapshots = InstanceSnapshots;
export type ProfileResources = InstanceResources;
export type ProfileCloudInit = InstanceCloudInit;
export type ProfileEnv = InstanceEnv;
export type ProfileEnvFrom = InstanceEnvFrom;
export type ProfileFile = InstanceFile;
export type ProfileReadiness = InstanceReadiness;
export type ProfileBackup = InstanceBackup;
export type ProfileLiveness = InstanceLiveness;
export type ProfileSecurity = InstanceSecurity;
export type ProfileLinux = InstanceLinux;
export type ProfileRaw = InstanceRaw;
export type ProfileMigration = InstanceMigration;
export type ProfileDevice = InstanceDevice;
