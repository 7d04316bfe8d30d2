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
  /** `npm test` takes only a share of it (see `rotation.ts`), and `npm run test:long` all. */
  readonly isLong?: boolean;
  /** Needs only `scripts/setup tests`, without Ceph, OVN and the Debian systems of test hosts. */
  readonly isLight?: boolean;
  /** Directories whose lines have to be covered: where a wrong decision costs data. */
  readonly covered?: readonly string[];
}

export const levels: readonly Level[] = [
  {
    name: 'unit',
    what: 'decisions, formats',
    timeoutMs: 60_000,
    isLight: true,
    covered: ['src/reconcilers'],
  },
  {
    name: 'integration',
    what: 'modules with their real dependencies',
    timeoutMs: 30_000,
    isLight: true,
    hasDirectoriesApart: true,
  },
  { name: 'conformance', what: "the API to Kubernetes' own clients", timeoutMs: 30_000, isLight: true },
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
    isLight: true,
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
    timeoutMs: 240_000,
    hasFilesApart: true,
    isLong: true,
  },
];
