/**
 * An extra attribute of the user for whom a member serves LXD's API or an import. The member, not the user, then chooses
 * where an upload is stored. No login or impersonation can have it.
 */
export const relayUserExtraKey = 'authentication.muster.dev/relay';
