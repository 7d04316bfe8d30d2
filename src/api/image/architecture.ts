/** Maps Debian's architecture names, which image servers also use, to the kernel's where they differ. */
const kernelNames: ReadonlyMap<string, string> = new Map([
  ['amd64', 'x86_64'],
  ['arm64', 'aarch64'],
  ['armel', 'armv6l'],
  ['armhf', 'armv7l'],
  ['i386', 'i686'],
  ['ppc64el', 'ppc64le'],
]);

/** The other architectures (personalities) that a kernel can run. */
const alsoRuns: ReadonlyMap<string, readonly string[]> = new Map([
  ['x86_64', ['i686']],
  ['aarch64', ['armv7l', 'armv6l', 'armv8l']],
  ['armv8l', ['armv7l', 'armv6l']],
  ['ppc64', ['powerpc']],
  ['mips64', ['mips']],
]);

export function toKernelArchitecture(name: string): string {
  return kernelNames.get(name) ?? name;
}

export function toDebianArchitecture(name: string): string {
  return kernelNames.entries().find(([, kernel]) => kernel === name)?.[0] ?? name;
}

/** Whether a member of architecture `host` can run an image for `wanted`, given by its Debian or kernel name. */
export function canRun(host: string, wanted: string): boolean {
  const name = toKernelArchitecture(wanted);
  return host === name || (alsoRuns.get(host)?.includes(name) ?? false);
}
