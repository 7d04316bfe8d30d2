// The rule of every copy that skips a file by its inode number and ctime: no timestamp is trusted before a flush.
//
// A write through mmap sets the ctime only if its page is clean, and a page may stay dirty for any time. A flush cleans all
// pages, so each later write sets the ctime. On a network or FUSE file system, it may be the flush itself that sets it.

/** Exceeds the granularity of every file system's times, and covers a write that is still under way. */
export const settleSeconds = 5;

/**
 * Defines the shell function `flush_times DIRECTORY first|last`, which precedes each list of a pass. It prints a time for find:
 * only an entry that is not `-newerct` it can be trusted. That is `@0` if the flush fails, or the file system never cleans a page.
 *
 * The last pass only compares its list with an earlier one. So where a write sets the ctime itself, it adds no flush to the
 * time for which the instance is stopped or frozen.
 */
export const fileTimesScript = `
flush_times() {
  before=$(($(date +%s) - ${settleSeconds}))
  case $(stat -f -c %T -- "$1"),$2 in
    tmpfs,* | ramfs,* | hugetlbfs,*) before=0 ;;
    btrfs,last | ext2/ext3,last | xfs,last | zfs,last) ;;
    *) sync -f -- "$1" || before=0 ;;
  esac
  echo "@$before"
}`;
