import type { Status } from '../api-error.ts';

/**
 * Kubernetes' protocols for a program's streams over one WebSocket. The first byte of each binary message is the channel.
 * v5 can also close a single channel.
 */
export const channelProtocols = ['v5.channel.k8s.io', 'v4.channel.k8s.io'] as const;

export const channels = {
  stdin: 0,
  stdout: 1,
  stderr: 2,
  /** Carries the final Status, with the exit code. */
  outcome: 3,
  /** `{"Width": 80, "Height": 24}`. */
  resize: 4,
  /** A Muster extension: one byte with the number of a signal to send to the program. */
  signal: 5,
  /** The next byte is the channel that was closed. */
  close: 255,
} as const;

const exitCodeReason = 'ExitCode';

export function describeExit(exitCode: number): Status {
  const head = { kind: 'Status', apiVersion: 'v1', metadata: {} } as const;
  if (exitCode === 0) return { ...head, status: 'Success' };
  return {
    ...head,
    status: 'Failure',
    reason: 'NonZeroExitCode',
    message: `command terminated with non-zero exit code: exit status ${exitCode}`,
    details: { causes: [{ reason: exitCodeReason, message: `${exitCode}` }] },
  };
}

/** Returns the exit code, or undefined if the program never ran or its exit code is unknown. */
export function readExit({ status, details }: Status): number | undefined {
  if (status === 'Success') return 0;
  const code = Number(
    details?.causes?.find(({ reason }) => reason === exitCodeReason)?.message ?? Number.NaN,
  );
  return Number.isInteger(code) ? code : undefined;
}
