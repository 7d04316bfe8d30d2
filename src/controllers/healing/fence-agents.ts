import { secrets } from '../../api/builtin.ts';
import { decodeSecretText } from '../../api/formats/secret-text.ts';
import type { FenceDevice } from '../../api/generated/fence-device.ts';
import { systemNamespace } from '../../api/names.ts';
import type { ClusterReader } from '../../runtime/cluster-api.ts';

/** Runs a program on the leader's host with this standard input. Rejects when it cannot be run or takes too long. */
export type RunHook = (
  program: string,
  input: string,
  signal: AbortSignal,
  args?: readonly string[],
) => Promise<{ readonly exitCode: number; readonly stderr: string }>;

/** Runs ClusterLabs' fence agents, which read `name=value` lines and return an exit code. */
export interface FenceAgents {
  readonly readPower: (device: FenceDevice, signal: AbortSignal) => Promise<'off' | 'on'>;
  /** Resolves once the device confirms that the host is off. */
  readonly switchOff: (device: FenceDevice, signal: AbortSignal) => Promise<void>;
}

const isOffCode = 2;
const saidChars = 300;

export function createFenceAgents(clusterApi: Pick<ClusterReader, 'get'>, runHook: RunHook): FenceAgents {
  async function readSecret(name: string | undefined, signal: AbortSignal) {
    if (name === undefined) return [];
    const secret = await clusterApi.get(secrets, { namespace: systemNamespace, name }, signal);
    if (secret === undefined)
      throw new Error(`secret "${name}" does not exist in namespace ${systemNamespace}`);
    return Object.entries(secret.data ?? {}).map(
      ([key, value]) => [key, decodeSecretText(value).trimEnd()] as const,
    );
  }

  async function run({ spec }: FenceDevice, action: 'off' | 'status', signal: AbortSignal): Promise<number> {
    const hidden = await readSecret(spec.secretName, signal);
    const lines = [...Object.entries(spec.options ?? {}), ...hidden].map(formatOption);
    const { exitCode, stderr } = await runHook(spec.agent, `${lines.join('')}action=${action}\n`, signal);
    if (exitCode === 0 || (action === 'status' && exitCode === isOffCode)) return exitCode;
    const said = hidden.reduce(
      (text, [, value]) => (value === '' ? text : text.replaceAll(value, '***')),
      stderr,
    );
    // Timestamps are removed: otherwise each attempt would change the status, and that write would trigger the next one.
    const words = said
      .replaceAll(/^[\d :,-]{19,}/gm, '')
      .replaceAll(/\s+/g, ' ')
      .trim();
    throw new Error(
      `${spec.agent} failed at "${action}" with exit code ${exitCode}: ${words.slice(-saidChars)}`,
    );
  }

  const readPower: FenceAgents['readPower'] = async (device, signal) =>
    (await run(device, 'status', signal)) === isOffCode ? 'off' : 'on';

  return {
    readPower,
    async switchOff(device, signal) {
      await run(device, 'off', signal);
      if ((await readPower(device, signal)) === 'on')
        throw new Error(`${device.spec.agent} reports that the host is still on`);
    },
  };
}

/** Rejects line breaks and options that set the action, which could turn a status query into a power-off. */
function formatOption([name, value]: readonly [string, string]): string {
  if (/^(?!action$|option$)[\w-]+$/.test(name) && !/[\n\r\0]/.test(value)) return `${name}=${value}\n`;
  throw new Error(
    `option ${JSON.stringify(name)} is refused: each option must be one line, and Muster sets the action itself`,
  );
}
