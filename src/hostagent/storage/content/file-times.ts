// The rule of every copy that skips a file by its inode number and ctime: no timestamp is trusted before a flush.
//
// A write through mmap sets the ctime only if its page is clean, and a page may stay dirty for any time. A flush cleans all
// pages, so each later write sets the ctime. On a network or FUSE file system, it may be the flush itself that sets it.

/** Exceeds the granularity of every file system's times, and covers a write that is still under way. */
export const settleSeconds = 5;

/**
 * Defines two shell functions. Each takes a directory.
 *
 * - `flush_times` precedes a list that a later pass compares with. It prints a time for find: an entry that is not `-newerct` it
 *   gets another ctime if it changes. No entry counts if the flush fails, or on a file system that never cleans a page.
 * - `publish_times` precedes a list that is only compared. It spares frozen writers the flush where a write sets the ctime itself.
 */
export const fileTimesScript = `
flush_times() {
  before=$(($(date +%s) - ${settleSeconds}))
  case $(stat -f -c %T -- "$1") in
    tmpfs | ramfs | hugetlbfs) before=0 ;;
    *) sync -f -- "$1" || before=0 ;;
  esac
  echo "@$before"
}
publish_times() {
  case $(stat -f -c %T -- "$1") in
    btrfs | ext2/ext3 | xfs | zfs) ;;
    *) sync -f -- "$1" ;;
  esac
}`;
