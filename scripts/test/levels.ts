export interface Level {
  /** The directory in `test/` is called so too. */
  readonly name: string;
  readonly what: string;
  readonly timeoutMs: number;
  /**
   * Each file runs in a process of its own, and not the whole level in one. That loads all modules again, and keeps any
   * run from growing towards the limit of a runner.
   */
  readonly hasFilesApart?: boolean;
  /** The same for each subdirectory, where most files take less time than loading and warming up the modules. */
  readonly hasDirectoriesApart?: boolean;
  /** Judges how long something takes: nothing else runs meanwhile. */
  readonly isTimed?: boolean;
  /** `npm test` runs it. `npm run test:full` runs the other levels. */
  readonly isBasic?: boolean;
  /** `npm run test:long` runs it, and CI does not. */
  readonly isLong?: boolean;
  /** Creates no namespace, mount or container, and works as any user. */
  readonly isUnprivileged?: boolean;
  /** The argument of `scripts/setup` that installs what it needs; by default `full`. */
  readonly setup?: 'basic' | 'long' | 'tests';
  /** Directories whose lines have to be covered: where a wrong decision costs data. */
  readonly covered?: readonly string[];
}

export const levels: readonly Level[] = [
  {
    name: 'unit',
    what: 'decisions, formats',
    timeoutMs: 60_000,
    isBasic: true,
    isUnprivileged: true,
    setup: 'basic',
    covered: ['src/reconcilers'],
  },
  {
    name: 'integration',
    what: 'modules with their real dependencies',
    timeoutMs: 30_000,
    setup: 'tests',
    hasDirectoriesApart: true,
  },
  {
    name: 'conformance',
    what: "the API to Kubernetes' own clients",
    timeoutMs: 30_000,
    isBasic: true,
    isUnprivileged: true,
    setup: 'basic',
  },
  {
    name: 'simulated',
    what: 'a fixed history, and the simulated demo',
    timeoutMs: 300_000,
    hasFilesApart: true,
    isBasic: true,
    isUnprivileged: true,
    setup: 'basic',
  },
  {
    name: 'main-job',
    what: 'apply, exec, move, back up, restore and lose the leader, on three real members',
    timeoutMs: 180_000,
    isBasic: true,
    setup: 'basic',
  },
  { name: 'fuzz', what: 'the parsers of the C helpers, under libFuzzer', timeoutMs: 120_000 },
  { name: 'host', what: 'real containers, networks and disks', timeoutMs: 60_000, hasFilesApart: true },
  { name: 'cluster', what: 'several members in network namespaces', timeoutMs: 180_000, hasFilesApart: true },
  { name: 'smoke', what: 'each capability once, on real members', timeoutMs: 300_000, hasFilesApart: true },
  { name: 'browser', what: 'the web page in Chromium', timeoutMs: 120_000, hasFilesApart: true },
  {
    name: 'proof',
    what: 'the store keeps its promises while members fail',
    timeoutMs: 240_000,
    hasFilesApart: true,
  },
  {
    name: 'histories',
    what: 'generated histories of a simulated cluster',
    timeoutMs: 1_200_000,
    isUnprivileged: true,
    setup: 'basic',
  },
  { name: 'timing', what: 'the store answers in time, and rests', timeoutMs: 60_000, isTimed: true },
  {
    name: 'hostile',
    what: 'generated attacks on a running member',
    timeoutMs: 300_000,
    isTimed: true,
    isLong: true,
  },
  {
    name: 'slow',
    what: 'single features on real members',
    timeoutMs: 180_000,
    hasFilesApart: true,
    isLong: true,
  },
  {
    name: 'long',
    what: 'bare systems, real guests, many kills',
    setup: 'long',
    timeoutMs: 240_000,
    hasFilesApart: true,
    isLong: true,
  },
];
