/**
 * An extra attribute of the user for whom a member makes requests: `lxd-api` or `import`. The member, not the user, then
 * chooses where an upload is stored. No login or impersonation can have it.
 */
export const relayUserExtraKey = 'authentication.muster.dev/relay';
