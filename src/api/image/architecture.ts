/** The kernel's name of each architecture that Debian, and with it image servers, call otherwise. */
const kernelNames: ReadonlyMap<string, string> = new Map([
  ['amd64', 'x86_64'],
  ['arm64', 'aarch64'],
  ['armel', 'armv6l'],
  ['armhf', 'armv7l'],
  ['i386', 'i686'],
  ['ppc64el', 'ppc64le'],
]);

/** What a kernel runs besides its own architecture: its personalities. */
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

/** Whether a member of architecture `host` runs a system made for `wanted`, under either of its names. */
export function canRun(host: string, wanted: string): boolean {
  const name = toKernelArchitecture(wanted);
  return host === name || (alsoRuns.get(host)?.includes(name) ?? false);
}
