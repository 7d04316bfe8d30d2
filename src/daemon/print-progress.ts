/** Prints progress to standard error, because standard output carries results. */
export function printProgress(progress: string): void {
  console.error(`musterd: ${progress}`);
}
