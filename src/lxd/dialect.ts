/** The servers whose keys differ. The releases that Debian has, LXD 5.0 and Incus 6.0, lack some keys of later ones, and LXD 6.7 has replaced two. */
export const dialects = ['incus', 'incus-6.0', 'lxd', 'lxd-5.0', 'lxd-6.7'] as const;

export type Dialect = (typeof dialects)[number];

/** A client copies what it reads to the server that it was released with. Any other program is treated as `lxc` 5.21. */
export function detectDialect(userAgent = ''): Dialect {
  if (/^Incus (0|6\.0)\./.test(userAgent)) return 'incus-6.0';
  if (/^LXD ([34]|5\.0)\./.test(userAgent)) return 'lxd-5.0';
  if (/^LXD (6\.([7-9]|\d\d)|[7-9]\.)/.test(userAgent)) return 'lxd-6.7';
  return /incus/i.test(userAgent) ? 'incus' : 'lxd';
}
