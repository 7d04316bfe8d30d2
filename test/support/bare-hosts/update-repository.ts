// Scripts for an apt repository with an update of the package `fruit`.

/** The second version restarts musterd, as Muster's own package does; it fails or asks for a reboot where a file says so. */
export const makeRepository = `
  mkdir -p /mnt/updates /tmp/fruit/DEBIAN; cd /mnt/updates
  pack() {
    printf 'Package: fruit\\nVersion: %s\\nArchitecture: all\\nMaintainer: Nobody <nobody@example.org>\\nDescription: ripens\\n' $1 >/tmp/fruit/DEBIAN/control
    dpkg-deb --build /tmp/fruit fruit-$1.deb
  }
  pack 1
  printf '%s\\n' '#!/bin/sh -e' 'test ! -e /etc/rotten' 'systemctl restart muster' \\
    'test -e /etc/no-reboot || touch /run/reboot-required' >/tmp/fruit/DEBIAN/postinst
  chmod +x /tmp/fruit/DEBIAN/postinst
  pack 2
  { cat /tmp/fruit/DEBIAN/control; echo "Filename: ./fruit-2.deb"; echo "Size: $(stat -c %s fruit-2.deb)"
    echo "SHA256: $(sha256sum <fruit-2.deb | cut -c 1-64)"; } >Packages`;
export const useRepository = `
  rm -f /etc/apt/sources.list.d/*; echo 'deb [trusted=yes] file:/mnt/updates ./' >/etc/apt/sources.list
  dpkg -i /mnt/updates/fruit-1.deb`;
