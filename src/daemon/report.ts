/** Prints progress to standard error, because standard output carries results. */
export function report(progress: string): void {
  console.error(`musterd: ${progress}`);
}
