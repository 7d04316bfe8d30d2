import type { Readable, Writable } from 'node:stream';
import type { IdMap } from './id-map.ts';

export interface TerminalSize {
  readonly columns: number;
  readonly rows: number;
}

/** A program and its streams. A slow reader blocks only that program. */
export interface Session {
  /** The program's input. Ending the stream closes it. */
  readonly stdin: Writable;
  /** The program's output. With a terminal, it includes standard error. */
  readonly stdout: Readable;
  readonly stderr: Readable;
  resize(size: TerminalSize): void;
  /** Sends a signal, by number, to the program itself. */
  signal(signal: number): void;
  /** Resolves with the exit code, or 128 plus the signal number. Output may still be in flight. Rejects with the abort signal's reason. */
  readonly ended: Promise<number>;
}

export interface SessionCommand {
  /** The program and its arguments. Without any, the login shell of the user. */
  readonly words: readonly string[];
  /** Allocates a terminal of this size. Otherwise the program gets pipes. */
  readonly terminal?: TerminalSize;
  /** The whole environment, apart from `HOME` and `USER`. */
  readonly environment: Readonly<Record<string, string>>;
  /** A file of NUL-terminated `NAME=VALUE` variables, which replace those of `environment`. `overrides` win. */
  readonly environmentFile?: { readonly path: string; readonly overrides: Readonly<Record<string, string>> };
  /** The default is the user's home directory. */
  readonly directory?: string;
  /** The container and user to run in. The default is root on this host. */
  readonly container?: ContainerUser;
  /** Runs a file operation instead of a program: see `native/muster-session/files.h`. The exit code is an errno. */
  readonly isFiles?: true;
  /** With `isFiles`, the file operation runs below this directory, as root of this ID map. */
  readonly rootfs?: { readonly directory: string; readonly ids: IdMap };
  /** Connects to this TCP port on the container's loopback, instead of running a program. */
  readonly port?: number;
  /** Attaches to the container's console until the signal aborts. Only one client can attach. */
  readonly isConsole?: true;
}

export interface ContainerUser {
  /** liblxc's container directory (lxcpath), which identifies the container together with its name. */
  readonly directory: string;
  readonly name: string;
  readonly user: number;
  readonly group: number;
}

/** Runs programs with streams. All sessions end with this process. */
export interface SessionRunner {
  /** Resolves when the program runs. When the signal aborts, it is killed with its process group. */
  open(command: SessionCommand, signal: AbortSignal): Promise<Session>;
}
