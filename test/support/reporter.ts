import Mocha from 'mocha';

/** Mocha's own report, then the line that continuous integration reads. SIGUSR2 skips the remaining tests, but not their cleanup. */
export default class ClosingLineReporter extends Mocha.reporters.Spec {
  constructor(runner: Mocha.Runner, options?: Mocha.MochaOptions) {
    super(runner, options);
    process.on('SIGUSR2', () => runner.abort());
    // Mocha prints errors only at the end, which a long run reaches much later, and a killed one never.
    runner.on('fail', (_test, error) => console.log(String(error).slice(0, 4_000)));
    runner.once('end', () => {
      setImmediate(() => {
        console.log(`${this.stats.passes} passed, ${this.stats.failures} failed`);
      });
    });
  }
}
