/**
 * Runs mkfs.btrfs in a shell script, with the mount table hidden from it. To check that its target is not mounted, it would
 * open every loop device, and fail or hang on one that is being detached or is broken. It still refuses a device in use.
 */
export const mkfsBtrfs =
  `unshare --mount sh -ec 'mount -t tmpfs none /proc; mkdir /proc/self; touch /proc/self/mounts /proc/swaps; exec "$@"' ` +
  'mkfs mkfs.btrfs --quiet';
