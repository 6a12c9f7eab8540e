#!/bin/sh
# storage-client.sh COMMAND…: runs a command on a kernel of its own that is ready for NFS and iSCSI.
set -eu
# Such a kernel loads none by itself.
for module in nfsv4 xfs dm-multipath dm-service-time; do modprobe $module; done
echo "InitiatorName=iqn.2026-01.test:$ADDRESS" > /etc/iscsi/initiatorname.iscsi
iscsid
# For the test, which alone is on this network.
busybox nc -ll -p 2323 -e /bin/sh < /dev/null &
exec "$@"
