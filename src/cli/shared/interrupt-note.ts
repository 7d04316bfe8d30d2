/** Prints a note before Ctrl-C ends the program. */
export function noteOnInterrupt(note: string): Disposable {
  const onInterrupt = (): void => {
    console.error(`\nNote: ${note}`);
    if (process.listenerCount('SIGINT') === 0) process.kill(process.pid, 'SIGINT');
  };
  process.prependOnceListener('SIGINT', onInterrupt);
  return { [Symbol.dispose]: () => void process.off('SIGINT', onInterrupt) };
}

/** For work that the cluster does, and that Ctrl-C therefore does not stop. */
export function noteWorkContinuesOnInterrupt(work: string, cancelCommand: string): Disposable {
  return noteOnInterrupt(`${work} continues in the cluster; to cancel it, run: ${cancelCommand}`);
}
