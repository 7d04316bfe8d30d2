/** An entry of a directory listing from the subresource `files`. */
export interface FileEntry {
  readonly name: string;
  readonly type: string;
  readonly mode: number;
  readonly user: number;
  readonly group: number;
  readonly sizeBytes: number;
  readonly modifiedMs: number;
}
