#!/bin/sh
# The first process of the other kernel: lays a writable layer over this machine's files, and hands over to systemd, whose only task is $SUITES in $PROJECT.
set -eu
modules="/usr/lib/uml/modules/$(uname -r)"
busybox insmod "$modules/kernel/fs/overlayfs/overlay.ko"
mount -t tmpfs -o size=80% changes /mnt
mkdir /mnt/changed /mnt/work /mnt/root
mount -t overlay -o lowerdir=/,upperdir=/mnt/changed,workdir=/mnt/work root /mnt/root
cd /mnt/root

# The kernel asks for the modules it lacks.
mkdir -p lib/modules
ln -s "$modules" lib/modules/
ln -sf /usr/bin/busybox sbin/modprobe

# It has addresses translated the older way only.
for name in iptables ip6tables; do ln -sf /usr/sbin/$name-legacy etc/alternatives/$name; done

# Of the machine's own units nothing but the basics; and /tmp, where the project may be, stays as it is.
: > etc/fstab
: > etc/machine-id
ln -sf /dev/null etc/tmpfiles.d/tmp.conf
ln -sf /dev/null etc/systemd/system/timers.target

cat > etc/systemd/system/suites.service <<UNIT
[Unit]
Requires=dbus.service
After=dbus.service
[Service]
WorkingDirectory=$PROJECT
Environment=HOME=/root TMPDIR=/run PATH=$PATH CI=$CI
ExecStart=$NODE node_modules/mocha/bin/mocha.js $SUITES
ExecStopPost=/bin/sh -c 'echo "suites ended with \$EXIT_STATUS"; busybox poweroff -f'
StandardOutput=tty
StandardError=inherit
TTYPath=/dev/tty0
UNIT
exec /sbin/switch_root . /lib/systemd/systemd --unit=suites.service --show-status=no --log-level=err
