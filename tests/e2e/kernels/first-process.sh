#!/bin/sh
# The first process of such a machine: lays a writable layer over the files that it sees, and runs $PLACE/command at $ADDRESS.
set -eu
modules="/usr/lib/uml/modules/$(uname -r)"
busybox insmod "$modules/kernel/fs/overlayfs/overlay.ko"
mount -t tmpfs -o size=80% changes /mnt
mkdir /mnt/changed /mnt/work /mnt/root
mount -t overlay -o lowerdir=/,upperdir=/mnt/changed,workdir=/mnt/work root /mnt/root
cd /mnt/root
mount -t proc none proc
mount -t sysfs none sys
mount -t cgroup2 none sys/fs/cgroup
mount -t devtmpfs none dev
mkdir -p dev/pts dev/shm
chmod 1777 dev/shm
mount -t devpts none dev/pts
mount -t tmpfs none run
mkdir run/lock

# The kernel asks for the modules it lacks.
rm -rf lib/modules
mkdir lib/modules
ln -s "$modules" lib/modules/
ln -sf /usr/bin/busybox sbin/modprobe

ip link set lo up
ip address add "$ADDRESS/24" dev eth0
ip link set eth0 up

# What the command writes is shared, but for the copies: they lie on a disk of this machine.
shared=$(dirname "$PLACE")
mount -t hostfs none "./$shared" -o "$shared"
mkdir -p ./disk
if ! mount /dev/ubda ./disk 2> /dev/null; then
  mkfs.ext4 -q -F /dev/ubda
  mount -t ext4 /dev/ubda ./disk
fi
data=$(grep -o "'--data=[^']*'" "$PLACE/command" | sed "s/'--data=//; s/'//")
mkdir -p "./$data/copies"
mount --bind ./disk "./$data/copies"
# So do local volumes.
mkdir -p ./disk/local ./var/lib/skein-volumes
mount --bind ./disk/local ./var/lib/skein-volumes

# This shell stays the parent of all whose own parent ends.
exec chroot . /bin/sh -c 'sh "$PLACE/command" < "$PLACE/input" 2> "$PLACE/said" & while ! wait; do :; done; wait; busybox poweroff -f'
