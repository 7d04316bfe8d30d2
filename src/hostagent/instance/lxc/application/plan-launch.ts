import { constants } from 'node:os';
import { posix } from 'node:path';
import type { InstanceApplication } from '../../../../api/generated/instance.ts';
import type { Application } from '../../../../api/instance/application.ts';
import { listDroppedCapabilities } from '../../../../api/instance/capabilities.ts';
import { sanitizeAndTruncateLine } from '../../../../base/sanitize-line.ts';
import { HostError } from '../../../exec/host-error.ts';
import type { RuntimeSpec } from '../../driver.ts';

/** The fully resolved settings for starting an application. */
export interface LaunchConfig extends Pick<
  InstanceApplication,
  'additionalGroups' | 'capabilities' | 'hostname' | 'noNewPrivileges' | 'readOnlyRoot'
> {
  readonly words: readonly string[];
  readonly environment: Readonly<Record<string, string>>;
  readonly directory: string;
  readonly user: string;
  /** The default is the user's own groups. */
  readonly group: string | undefined;
  readonly stopSignal: number;
}

const usualPath = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';
const realTime = { first: 34, last: 64 };
const signals: ReadonlyMap<string, number> = new Map(Object.entries(constants.signals));

/**
 * Returns undefined for a container that boots an init. As in Kubernetes, setting a command also drops the
 * image's arguments.
 */
export function planLaunch(
  ofImage: Application | undefined,
  spec: Pick<RuntimeSpec, 'application' | 'environment' | 'hostname'>,
): LaunchConfig | undefined {
  if (ofImage === undefined && spec.application === undefined) return undefined;
  const image = ofImage ?? {};
  const own = spec.application ?? {};
  const { command = [], args = [] } = own.command === undefined ? { ...image, ...own } : own;
  const words = [...command, ...args];
  if (words.length === 0) throw refuse('its image has no command; set spec.application.command');
  const { workingDir = '/', user = '0', stopSignal = 'SIGTERM' } = { ...image, ...own };
  return {
    ...pickOwnSettings(own),
    words,
    environment: {
      PATH: usualPath,
      HOSTNAME: own.hostname ?? spec.hostname,
      ...image.environment,
      ...own.environment,
      ...spec.environment,
    },
    directory: posix.resolve('/', workingDir),
    user,
    group: own.group ?? (own.user === undefined ? image.group : undefined),
    stopSignal: readSignal(stopSignal),
  };
}

/** Returns the application settings that only the instance can set, and no image. */
function pickOwnSettings(own: InstanceApplication): Partial<LaunchConfig> {
  return {
    ...(own.additionalGroups && { additionalGroups: own.additionalGroups }),
    ...(own.capabilities && { capabilities: own.capabilities }),
    ...(own.hostname !== undefined && { hostname: own.hostname }),
    ...(own.noNewPrivileges === true && { noNewPrivileges: true }),
    ...(own.readOnlyRoot === true && { readOnlyRoot: true }),
  };
}

function readSignal(text: string): number {
  const name = text.toUpperCase().replace(/^SIG/, '');
  const [, end, offset = '0'] = /^RT(MIN|MAX)([+-]\d+)?$/.exec(name) ?? [];
  const base = end === 'MIN' ? realTime.first : realTime.last;
  const number = end === undefined ? (signals.get(`SIG${name}`) ?? Number(name)) : base + Number(offset);
  if (Number.isInteger(number) && number >= 1 && number <= realTime.last) return number;
  throw refuse(
    `"${sanitizeAndTruncateLine(text, 32)}" is not a signal; set spec.application.stopSignal to a name such as SIGTERM`,
  );
}

function refuse(problem: string): HostError {
  return new HostError('NotSupported', `starting its application: ${problem}`);
}

/** Returns the input of `native/muster-launch/muster-launch.c`. */
export function formatLauncherInput(
  launch: LaunchConfig,
  nics: readonly string[],
  volumes: readonly string[],
): string {
  const orders = [
    `u${launch.user}`,
    ...(launch.group === undefined ? [] : [`g${launch.group}`]),
    ...(launch.additionalGroups ?? []).map((group) => `G${group}`),
    `d${launch.directory}`,
    ...Object.entries(launch.environment).map(([name, value]) => `e${name}=${value}`),
    ...launch.words.map((word) => `a${word}`),
    ...nics.map((nic) => `n${nic}`),
    ...volumes.map((volume) => `v${volume}`),
    ...(launch.hostname === undefined ? [] : [`h${launch.hostname}`]),
    ...listDroppedCapabilities(launch.capabilities).map((number) => `c${number}`),
    ...(launch.readOnlyRoot === true ? ['r'] : []),
    ...(launch.noNewPrivileges === true ? ['p'] : []),
  ];
  if (orders.some((order) => order.includes('\0'))) throw refuse('an argument contains a NUL character');
  return orders.map((order) => `${order}\0`).join('');
}
