#!/bin/sh
# storage-servers.sh --data=DIR: makes a kernel of its own an NFS server and an iSCSI target with two addresses and two disks.
set -eu
disk="${1#--data=}/copies"
ip address add 10.91.0.4/32 dev eth0

mkdir -m 777 "$disk/files"
modprobe nfsd
mount -t nfsd none /proc/fs/nfsd
rpcbind
exportfs -o rw,fsid=0,no_subtree_check "10.91.0.0/24:$disk/files"
rpc.mountd
rpc.nfsd --grace-time 10 --lease-time 10

tgtd
admin() { tgtadm --lld iscsi "$@"; }
until admin --mode target --op new --tid 1 --targetname iqn.2026-01.test:disks; do sleep 1; done
for lun in 1 2; do
  truncate --size 320M "$disk/$lun"
  admin --mode logicalunit --op new --tid 1 --lun $lun --backing-store "$disk/$lun"
done
admin --mode account --op new --user machine --password secret-of-machines
admin --mode account --op bind --tid 1 --user machine
admin --mode account --op new --user target --password secret-of-target
admin --mode account --op bind --tid 1 --user target --outgoing
admin --mode target --op bind --tid 1 --initiator-address ALL

# For the test, which alone is on this network.
exec busybox nc -ll -p 2323 -e /bin/sh
