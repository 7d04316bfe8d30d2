/** These keys are reserved, because Muster reads liblxc's log and owns the container's directory. */
const reservedLxcKeys = /^lxc\.(logfile|log\.file|syslog|log\.syslog|ephemeral)$/;
/** These keys are reserved, because Muster starts dnsmasq as a daemon, and finds it and its leases through these files. */
const reservedDnsmasqKeys = /^(keep-in-foreground|no-daemon|pid-file|dhcp-leasefile|test|help|version)$/;

/** The lines of `raw.lxc` or `raw.dnsmasq`, without blank lines and comments. */
export function listRawLines(text = ''): readonly string[] {
  return text
    .split('\n')
    .map((line) => line.trim())
    .filter((line) => line !== '' && !line.startsWith('#'));
}

/** Checks the form of each line. Only a host knows which keys its liblxc supports. */
export function findRawLxcProblem(text: string | undefined): string | undefined {
  return findProblem(text, /^(lxc\.[\w.-]+)\s*=/, 'lxc.KEY = VALUE', reservedLxcKeys);
}

/** The first word of each key in lxc.container.conf(5). */
const lxcSections =
  'apparmor arch autodev cap cgroup cgroup2 console environment execute group hook idmap include init keyring log monitor mount ' +
  'namespace net no_new_privs prlimit proc pty rootfs sched seccomp selinux signal start sysctl time tty uts';

/** Returns the keys of `raw.lxc` that no release of LXC since 4.0 knows. */
export function listUnknownLxcKeys(text: string | undefined): readonly string[] {
  return listRawLines(text)
    .map((line) => line.split(/[\s=]/)[0] ?? '')
    .filter(
      (key) =>
        !lxcSections.split(' ').includes(key.split('.')[1] ?? '') &&
        findRawLxcProblem(`${key}=`) === undefined,
    );
}

export function findRawDnsmasqProblem(text: string | undefined): string | undefined {
  return findProblem(text, /^([a-z][a-z\d-]*)\s*(?:$|[=#])/, 'OPTION or OPTION=VALUE', reservedDnsmasqKeys);
}

function findProblem(
  text: string | undefined,
  form: RegExp,
  formName: string,
  reserved: RegExp,
): string | undefined {
  for (const line of listRawLines(text)) {
    const [, key] = form.exec(line) ?? [];
    if (key === undefined || /[\r\0]/.test(line))
      return `${JSON.stringify(line.slice(0, 80))} is not of the form ${formName}`;
    if (reserved.test(key)) return `${key} cannot be set, because Muster manages it`;
  }
  return undefined;
}
