const maxBytes = 255;
const packedPrefix = '=';
const plainDigits = 'abcdefghijklmnopqrstuvwxyz0123456789._-@';
const packedDigits = `${plainDigits}ABCDEFGHIJKLMNOPQRSTUVWXYZ!#$%&'()+,;=[]^{}~`;

/** Returns a disk's file name. A name that is too long for the file system is re-encoded with a larger alphabet. */
export function encodeName(name: string): string {
  return name.length <= maxBytes ? name : packedPrefix + convert(name, plainDigits, packedDigits);
}

/** Returns undefined for an entry that is not a disk, such as the `.nfs` file of an open deleted file, or a NAS's `@eaDir`. */
export function decodeName(entry: string): string | undefined {
  if (entry.startsWith(packedPrefix)) return convert(entry.slice(1), packedDigits, plainDigits);
  return /^(?!\.nfs|\.snapshots?$|@)[a-z0-9._@-]+$/.test(entry) ? entry : undefined;
}

/** Re-encodes text as a number in another alphabet. The numeration is bijective (it has no zero), so leading digits survive. */
function convert(text: string, from: string, to: string): string {
  let value = 0n;
  for (const digit of text) value = value * BigInt(from.length) + BigInt(from.indexOf(digit) + 1);
  let result = '';
  for (const base = BigInt(to.length); value > 0n; value = (value - 1n) / base)
    result = to.charAt(Number((value - 1n) % base)) + result;
  return result;
}
