import type { InstanceLinux } from '../generated/instance.ts';

const namespaced =
  /^(net\..+|fs\.mqueue\..+|kernel\.(msgmax|msgmnb|msgmni|sem|shmall|shmmax|shmmni|shm_rmid_forced|domainname|hostname))$/;

/** Whether a kernel parameter belongs to a container's network, IPC or UTS namespace. Any other is the whole host's. */
export function isNamespacedSysctl(name: string): boolean {
  return namespaced.test(name);
}

export function listHostSysctls({ sysctl = {} }: InstanceLinux = {}): readonly string[] {
  return Object.keys(sysctl).filter((name) => !isNamespacedSysctl(name));
}
