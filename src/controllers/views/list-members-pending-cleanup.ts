/** Returns the online members that still have a part to remove. Offline members remove theirs later. */
export function listMembersPendingCleanup(
  parts: readonly { readonly name: string }[] | undefined,
  online: readonly string[],
): readonly string[] {
  const onlineNames = new Set(online);
  const present = (parts ?? []).filter(({ name }) => onlineNames.has(name));
  return present.map(({ name }) => `member ${name}`);
}
