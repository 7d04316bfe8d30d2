import type { StreamedCommand } from '../../exec/stream-command.ts';
import type { TreeDriverDeps } from '../content/trees.ts';

/** A backend's native stream format for a tree, or for the difference between two. */
export interface TreeStreams {
  readonly format: string;
  /** Whether streams would carry all content of this volume and its snapshots. */
  canSend(directory: string, signal: AbortSignal): Promise<boolean>;
  /** Copies the directory to `kept`, and writes a stream of that copy. */
  describeSending(directory: string, kept: string, parent: string | undefined): StreamedCommand;
  /** Returns the tag of the last complete stream in the inbox (the directory that receives them), and removes later ones. */
  findParent(inbox: string, signal: AbortSignal): Promise<string | undefined>;
  /** Like `findParent`, for the inbox of another transfer, which it leaves as it is. */
  readParent(inbox: string, signal: AbortSignal): Promise<string | undefined>;
  describeReceiving(inbox: string, tag: string): StreamedCommand;
  /** Removes the inbox with its content. */
  removeInbox(inbox: string, signal: AbortSignal): Promise<void>;
  /** Keeps the stream with this tag as if it had been sent from here. */
  keep(inbox: string, tag: string, kept: string, signal: AbortSignal): Promise<void>;
  /** Creates a writable directory from the stream with this tag. */
  open(inbox: string, tag: string, directory: string, signal: AbortSignal): Promise<void>;
}

export interface TreeTransferDeps extends TreeDriverDeps {
  /** Absent if the backend can send only files. */
  readonly streams?: TreeStreams;
}
