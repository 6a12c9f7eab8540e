// Builds the disk of a virtual machine: Debian 13 with its cloud kernel, sshd and the packages that a node needs.

import { join } from 'node:path';
import { cachedDirectory } from './cached-directory.ts';
import { NODE_PACKAGES, SUITES } from './debian-image.ts';
import { shell } from './shell.ts';

/** In the VM: the image of the machines that run in namespaces there. Its /usr is made of hard links. */
export const NESTED_IMAGE = '/srv/image';

/** A node's packages are there already, because apt is slow under emulation and other tests cover it. */
const PACKAGES = [
  'systemd-sysv,dbus,udev,kmod,systemd-resolved,apparmor,linux-image-cloud-amd64,initramfs-tools',
  'openssh-server,curl,procps',
  ...NODE_PACKAGES,
];

const BUILD = String.raw`
mmdebstrap --quiet --variant=minbase --include="$PACKAGES" --dpkgopt='force-unsafe-io' \
  --setup-hook='mkdir -p "$1/etc/initramfs-tools/conf.d" "$1/usr/share/initramfs-tools/modules.d"
    echo MODULES=list > "$1/etc/initramfs-tools/conf.d/vm"
    printf "%s\n" virtio_pci virtio_blk ext4 > "$1/usr/share/initramfs-tools/modules.d/vm"' \
  "$SUITE" root
`;

const MAKE_DISK = String.raw`
cp -a "$ROOT" root; cp root/boot/vmlinuz-* kernel; cp root/boot/initrd.img-* initrd
ssh-keygen -q -t ed25519 -N '' -f key
cd root
: > etc/machine-id; rm -f var/lib/dbus/machine-id
systemctl --quiet --root=. disable haproxy
mkdir -p etc/systemd/system/service.d etc/systemd/resolved.conf.d
printf '[Service]\nWatchdogSec=0\n' > etc/systemd/system/service.d/emulation.conf

mkdir -p ".$NESTED_IMAGE"
find . -mindepth 1 -maxdepth 1 ! -name usr ! -name srv ! -name boot -exec cp -a -t ".$NESTED_IMAGE" {} +
cp -al usr ".$NESTED_IMAGE"; rm -f ".$NESTED_IMAGE/etc/resolv.conf"
# DRBD 8.4 serves only the first network namespace, so these machines must not offer it.
rm -r ".$NESTED_IMAGE/usr/lib/drbd"
systemctl --quiet --root=".$NESTED_IMAGE" mask ssh systemd-resolved systemd-networkd apparmor

systemctl --quiet --root=. enable systemd-networkd
systemctl --quiet --root=. mask systemd-networkd-wait-online
printf '[Resolve]\nFallbackDNS=\n' > etc/systemd/resolved.conf.d/site.conf
printf 'UsePAM no\nLoginGraceTime 0\n' > etc/ssh/sshd_config.d/site.conf
install -D -m 600 ../key.pub root/.ssh/authorized_keys
cd ..
mke2fs -q -t ext4 -d root disk 12G; rm -r root
`;

export interface VmImage {
  /** A sparse ext4 file system. */
  readonly disk: string;
  readonly kernel: string;
  readonly initrd: string;
  /** The private key that sshd accepts for root. */
  readonly key: string;
}

export async function vmImage(): Promise<VmImage> {
  const build = (name: string, script: string, env: Record<string, string>): Promise<string> =>
    cachedDirectory(name, [script, env], (cwd) => shell(script, { cwd, env }));
  const system = await build('debian', BUILD, {
    SUITE: SUITES['debian-13'],
    PACKAGES: PACKAGES.join(),
  });
  const home = await build('vm', MAKE_DISK, { ROOT: join(system, 'root'), NESTED_IMAGE });
  const at = (name: string): string => join(home, name);
  return { disk: at('disk'), kernel: at('kernel'), initrd: at('initrd'), key: at('key') };
}
