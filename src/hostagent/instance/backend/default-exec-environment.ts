/** LXD's defaults, so that commands that work with `lxc exec` work here. Nothing is read from the instance's files. */
export const defaultExecEnvironment = {
  PATH: '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin:/snap/bin',
  LANG: 'C.UTF-8',
};
