"""Runs a command in this network namespace, where 192.0.2.2 is the namespace itself at a round trip of 600 ms.

Each IPv4 packet is delayed and sent back with its addresses swapped. IPv6 has an address but no route.
"""
import fcntl, os, struct, subprocess, sys, threading

TUNSETIFF, IFF_TUN_NO_PI = 0x400454CA, 0x1001
tun = os.open('/dev/net/tun', os.O_RDWR)
fcntl.ioctl(tun, TUNSETIFF, struct.pack('16sH', b'far', IFF_TUN_NO_PI))
for words in ['link set lo up', 'link set far up', 'addr add 192.0.2.1/24 dev far', 'addr add fd00::1/64 dev far nodad']:
    subprocess.run(['ip', *words.split()], check=True)


def reflect():
    while True:
        packet = os.read(tun, 65536)
        if packet[0] >> 4 == 4:
            swapped = packet[:12] + packet[16:20] + packet[12:16] + packet[20:]
            threading.Timer(0.3, os.write, (tun, swapped)).start()


threading.Thread(target=reflect, daemon=True).start()
os._exit(subprocess.run(sys.argv[1:]).returncode)
