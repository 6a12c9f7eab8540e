// Debian's etcd.

import type { DebianPackage } from '../../debian-packages.ts';

/** Debian's path, so that no other etcd on the PATH is used instead. */
export const etcdAt = '/usr/bin/etcd';

export const etcdServer: DebianPackage = { name: 'etcd-server', holds: etcdAt };
