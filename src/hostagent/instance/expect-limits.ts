import { type ExpectationGroup, expectFile } from '../drift/expectation.ts';
import { parseCpuList } from './lxc/cpus/plan-cpus.ts';
import { type CgroupSetting, findSettingFile } from '../cgroup/cgroup-files.ts';

const largestPageBytes = 65_536;

export function expectLimits(cgroups: readonly string[], limits: readonly CgroupSetting[]): ExpectationGroup {
  return limits.flatMap((limit) => {
    const path = findSettingFile(cgroups, limit);
    return path === undefined
      ? []
      : expectFile(`the limit ${limit.file}`, path, limit.value, (text) => holds(text, limit));
  });
}

/** The kernel rounds memory to pages, merges ranges of CPUs, and lists one line for each disk. */
function holds(text: string, { file, value }: CgroupSetting): boolean {
  if (file.startsWith('memory.')) return Math.abs(Number(text) - Number(value)) < largestPageBytes;
  if (file === 'cpuset.cpus')
    return new Set(parseCpuList(text)).symmetricDifference(new Set(parseCpuList(value))).size === 0;
  return text.split('\n').includes(value);
}
