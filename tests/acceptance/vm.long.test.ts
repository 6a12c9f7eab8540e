// Skein on Debian 13 with its own kernel: cgroups v2, AppArmor, systemd-resolved, WireGuard, Btrfs and DRBD.

import { useSite } from './site-fixture.ts';
import {
  installsByHand,
  movesGeoReplicatedVolume,
  movesReplicatedVolume,
  survivesReboot,
  swapsOnlyOnRequest,
  usesKernelWireGuard,
  rebootsWithReplicatedVolume,
} from './vm-checks.ts';

describe('a Debian 13 VM', function () {
  const site = useSite(this, ['m1', 'm2', 'm3', 'london'], {
    release: 'debian-13',
    isBare: true,
    virtualMachines: { m1: ['m2', 'london'], m3: [] },
  });
  this.bail(true);

  it('installs Skein by hand, and runs pods, a Service and an Ingress', () =>
    installsByHand(site()));

  it('has its pods, a Btrfs volume and the Ingress again after a reboot', () =>
    survivesReboot(site()));

  it('swaps only pods that ask for it', () => swapsOnlyOnRequest(site()));

  it('reaches the pods of a second peer over kernel WireGuard', () => usesKernelWireGuard(site()));

  it('moves a geo-replicated volume to another zone', () => movesGeoReplicatedVolume(site()));

  it('moves a pod to the other replica of its volume, on a second VM', () =>
    movesReplicatedVolume(site()));
});

describe('two Debian 13 VMs', function () {
  const site = useSite(this, ['m1', 'm3'], {
    release: 'debian-13',
    isBare: true,
    virtualMachines: { m1: [], m3: [] },
  });

  it('fail no request while the machine with the primary of a replicated volume reboots', () =>
    rebootsWithReplicatedVolume(site()));
});
