import { sha256Hex } from '../../../../base/sha256-hex.ts';

export interface CpuClaim {
  readonly name: string;
  /** The CPUs that the container is currently pinned to. */
  readonly current: readonly number[];
  /** The number of CPUs to assign. If absent, the user has chosen `current`. */
  readonly count?: number | undefined;
}

/**
 * Returns the CPUs of each claim that has a count, so that all CPUs have about the same number of containers. A container
 * keeps its CPUs unless another one has at least two containers fewer.
 */
export function planCpus(
  available: readonly number[],
  claims: readonly CpuClaim[],
): ReadonlyMap<string, readonly number[]> {
  const usage = new Map(available.map((cpu) => [cpu, 0]));
  const usageOf = (cpu: number): number => usage.get(cpu) ?? 0;
  const add = (cpus: readonly number[], amount: number): void => {
    for (const cpu of cpus) usage.set(cpu, usageOf(cpu) + amount);
  };
  const movable = claims.flatMap(({ name, current, count }) => {
    const usable = current.filter((cpu) => available.includes(cpu));
    // A container that is not pinned yet has all CPUs, and no preference among them.
    const held = count !== undefined && usable.length === available.length ? [] : usable;
    add(held, 1);
    return count === undefined ? [] : [{ name, held, count }];
  });
  const plan = new Map<string, readonly number[]>();
  // New containers choose first, so that they fill the gaps and nothing has to move.
  for (const { name, held, count } of movable.toSorted((a, b) => a.held.length - b.held.length)) {
    add(held, -1);
    const cost = (cpu: number): number => usageOf(cpu) - (held.includes(cpu) ? 0.5 : 0);
    const chosen = rotate(available, name)
      .toSorted((a, b) => cost(a) - cost(b))
      .slice(0, count);
    add(chosen, 1);
    plan.set(
      name,
      chosen.toSorted((a, b) => a - b),
    );
  }
  return plan;
}

/** Breaks ties by the name, so that members that share a host do not all begin with CPU 0. */
function rotate(cpus: readonly number[], name: string): readonly number[] {
  const start = Number.parseInt(sha256Hex(name).slice(0, 6), 16) % cpus.length;
  return [...cpus.slice(start), ...cpus.slice(0, start)];
}

const maxCpus = 8_192;

/** Reads a list such as `0-3,7`. */
export function parseCpuList(text: string): readonly number[] {
  return [...text.matchAll(/(\d+)(?:-(\d+))?/g)].flatMap(([, first = '', last = first]) => {
    const length = Math.min(Number(last) + 1, maxCpus) - Number(first);
    return Array.from({ length }, (_, index) => Number(first) + index);
  });
}
