import type { Image } from '../generated/image.ts';
import type { Instance } from '../generated/instance.ts';
import type { ExpandedInstance } from '../instance/expand-instance.ts';
import { readDiskRequests } from '../storage/disk-requests.ts';

type Properties = Readonly<Record<string, string>>;

export const requirementPrefix = 'requirements.';

/** Returns the image properties that state requirements. */
export function pickRequirements(properties: Properties = {}): Properties {
  return Object.fromEntries(Object.entries(properties).filter(([key]) => key.startsWith(requirementPrefix)));
}

/**
 * Returns why the instance cannot get a disk from this image, or undefined. `hostCgroup` is known only on the member that starts it.
 * `cdrom_agent` and `cdrom_cloud_init` are always met: every VM has a drive with the agent and the cloud-init seed.
 */
export function findUnmetRequirement(
  image: Image,
  { spec, status }: Pick<Instance, 'spec' | 'status'>,
  { isMachine, security }: Pick<ExpandedInstance, 'isMachine' | 'security'>,
  hostCgroup?: 'v1' | 'v2',
): string | undefined {
  // Skip an instance that has its disk: the disk may be from an older image version, or have run under a release that ignored
  // requirements.
  const { rebuild } = readDiskRequests({ spec, status });
  const isRebuilding = rebuild !== undefined && rebuild !== status?.rebuilt;
  if (status?.imageDigest !== undefined && !isRebuilding) return undefined;
  const { properties = {} } = image.status ?? {};
  const read = (name: string): string => properties[`${requirementPrefix}${name}`]?.toLowerCase() ?? '';
  const problem = isMachine
    ? checkMachine(read, security)
    : (checkContainer(read, security) ?? checkCgroup(read('cgroup'), hostCgroup));
  return problem && `image "${image.metadata.name}" ${problem}`;
}

type Read = (name: string) => string;

// These are the spellings of booleans that LXD accepts.
const isTrue = (text: string): boolean => ['true', '1', 'yes', 'on'].includes(text);
const isFalse = (text: string): boolean => ['false', '0', 'no', 'off'].includes(text);

function checkMachine(read: Read, { secureBoot }: ExpandedInstance['security']): string | undefined {
  return isFalse(read('secureboot')) && secureBoot === true
    ? 'does not support Secure Boot (requirements.secureboot); set security.secureboot=false'
    : undefined;
}

function checkContainer(
  read: Read,
  { nesting, privileged }: ExpandedInstance['security'],
): string | undefined {
  if (isFalse(read('privileged')) && privileged === true)
    return 'does not run in a privileged container (requirements.privileged); set security.privileged=false';
  return isTrue(read('nesting')) && nesting !== true
    ? 'requires nesting (requirements.nesting); set security.nesting=true'
    : undefined;
}

function checkCgroup(wanted: string, host: string | undefined): string | undefined {
  return host === undefined || wanted === host || !['v1', 'v2'].includes(wanted)
    ? undefined
    : `requires a host with cgroup ${wanted} (requirements.cgroup), and this member has cgroup ${host}; use another member or image`;
}
