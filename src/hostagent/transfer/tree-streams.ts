import type { StreamedCommand } from '../exec/stream-command.ts';
import type { TreeDriverDeps } from '../storage/content/trees.ts';

/** A backend's own way to send a tree, or the difference between two. */
export interface TreeStreams {
  readonly format: string;
  /** Whether streams would hold everything of the volume in this folder and of its snapshots. */
  canSend(folder: string, signal: AbortSignal): Promise<boolean>;
  /** Copies the folder to `kept` and writes a stream of that. */
  describeSending(folder: string, kept: string, parent: string | undefined): StreamedCommand;
  /** The tag of the last stream that arrived whole in the inbox; whatever came after it is removed. */
  findParent(inbox: string, signal: AbortSignal): Promise<string | undefined>;
  describeReceiving(inbox: string, tag: string): StreamedCommand;
  /** With all that has arrived in it. */
  removeInbox(inbox: string, signal: AbortSignal): Promise<void>;
  /** Makes a folder that can be written to from what arrived under the tag. */
  open(inbox: string, tag: string, folder: string, signal: AbortSignal): Promise<void>;
}

export interface TreeTransferDeps extends TreeDriverDeps {
  /** Absent where there are only files. */
  readonly streams?: TreeStreams;
}
