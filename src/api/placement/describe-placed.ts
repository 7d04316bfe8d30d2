/** Returns the reason and message of the condition `Placed` of a volume or snapshot that has a member. */
export function describePlaced(member: string): { readonly reason: string; readonly message: string } {
  return { reason: 'Placed', message: `on member ${member}` };
}
