export interface LxcInfo {
  /** The container's state as liblxc names it: `RUNNING`, `STOPPED`, `STARTING`, `STOPPING`, `ABORTING`, `FROZEN`, ... */
  readonly state: string;
  readonly pid?: number;
}

/** Parses the output of `muster-lxc`. */
export function parseLxcInfo(text: string): LxcInfo {
  const [state = '', first] = text.trim().split(' ');
  const pid = Number(first);
  return Number.isSafeInteger(pid) && pid > 0 ? { state, pid } : { state };
}

/** Returns the first error in liblxc's log. Later lines only show it propagating up the call stack. */
export function parseLxcFailure(log: string): string | undefined {
  const line = log.split('\n').find((candidate) => / ERROR /.test(candidate));
  if (line === undefined) return undefined;
  return line.replace(/^.*? ERROR\s+\S+ - \S+ - /, '').trim();
}
