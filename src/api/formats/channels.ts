import type { Status } from '../api-error.ts';

/**
 * Streams of a program over one WebSocket, as Kubernetes has them: the first byte of each binary message says which one
 * it belongs to. The newer protocol can also say that one of them has ended.
 */
export const channelProtocols = ['v5.channel.k8s.io', 'v4.channel.k8s.io'] as const;

export const channels = {
  stdin: 0,
  stdout: 1,
  stderr: 2,
  /** At the end, a Status that says how it went. */
  outcome: 3,
  /** `{"Width": 80, "Height": 24}`. */
  resize: 4,
  /** Of Muster: the number of a signal for the program itself, in one byte. */
  signal: 5,
  /** In the next byte is which channel has ended. */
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

/** Undefined when the program never ran, or nobody knows how it ended. */
export function readExit({ status, details }: Status): number | undefined {
  if (status === 'Success') return 0;
  const code = Number(
    details?.causes?.find(({ reason }) => reason === exitCodeReason)?.message ?? Number.NaN,
  );
  return Number.isInteger(code) ? code : undefined;
}
