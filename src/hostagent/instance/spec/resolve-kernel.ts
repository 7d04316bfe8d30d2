import type { ExpandedInstance } from '../../../api/instance/expand-instance.ts';
import { parseRawIdmap } from '../../../api/instance/raw-idmap.ts';
import { listRawLines } from '../../../api/instance/raw-lines.ts';
import type { KernelSpec } from '../driver.ts';

export function resolveKernel({ linux = {}, raw = {}, security }: ExpandedInstance): KernelSpec {
  // As in LXD: a privileged container has the host's IDs, and may make these system calls itself.
  const isMapped = security.privileged !== true;
  const all: Required<KernelSpec> = {
    kernelModules: linux.kernelModules ?? [],
    sysctl: linux.sysctl ?? {},
    hostIds: isMapped ? parseRawIdmap(raw.idmap).ranges : [],
    rawLxc: listRawLines(raw.lxc),
    intercepted: [
      ...(isMapped && security.interceptMknod === true ? (['mknod'] as const) : []),
      ...(isMapped && security.interceptSetxattr === true ? (['setxattr'] as const) : []),
    ],
  };
  return Object.fromEntries(Object.entries(all).filter(([, value]) => Object.keys(value).length > 0));
}
