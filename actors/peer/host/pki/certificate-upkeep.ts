// Keeps a running peer's certificates and its administrator's kubeconfig current: by time, and when the zone changes.

import { spawnLoop, unwrap } from '../../../../runtime/index.ts';
import type { ApiServer } from '../../../api/http/https-server.ts';
import {
  adminCertificate,
  ensureAdminKubeconfig,
  type KubeconfigLocation,
} from '../../../zone/pki/file-kubeconfig.ts';
import { readPeer, rightsOf } from '../../../zone/pki/records.ts';
import { rotationFollower } from '../../../zone/pki/rotation/rotation-follower.ts';
import { trustedApis } from '../../../zone/pki/rotation/rotation.ts';
import { watchCharter, zoneHosts } from '../adapters/api-adapters.ts';
import { publicHostsOf, watchAddresses } from '../addresses/address-publishing.ts';
import { watchClock } from '../clock-watch.ts';
import { tlsOf } from '../host-api.ts';
import type { Prepared } from '../host-preparation.ts';
import type { Peer } from '../../peer.ts';
import { watchOwnCertificate } from '../../users/own-certificate.ts';
import type { HostAdmission } from './joining.ts';
import { keepAdministrator, keepMembership, keepServing } from './renewal.ts';

export interface Upkeep {
  readonly prepared: Prepared;
  readonly admission: HostAdmission;
  readonly peer: Peer;
  readonly server: ApiServer;
  /** Rejects if the peer ends before it is registered. */
  readonly whenRegistered: () => Promise<void>;
  /**
   * Collects the stop functions of everything that is started, so that they can be called even if the start fails
   * halfway.
   */
  readonly stops: (() => void)[];
}

/** Resolves once the peer is registered and all its certificates are valid. */
export async function keepCertificates({
  prepared,
  admission,
  peer,
  server,
  whenRegistered,
  stops,
}: Upkeep): Promise<void> {
  const { options, clock } = prepared;
  const { store, system } = peer;
  const { cluster } = admission;
  const renewTls = (): void => server.replaceCertificate(tlsOf(prepared, admission, peer));
  const renewal = {
    ...prepared,
    admission,
    cluster,
    log: options.log.child({ part: 'renewal' }),
  };
  const hosts = (): readonly string[] => [
    ...new Set([...prepared.hosts(), ...publicHostsOf(prepared, peer), ...zoneHosts(store.view)]),
  ];
  const serving = keepServing(renewal, hosts, renewTls);
  const renewing = [keepMembership(renewal), serving];
  stops.push(...renewing.map(({ stop }) => stop));
  // The local CLI needs the present address even while there is no quorum.
  const rewrite = async (): Promise<void> => {
    if (adminCertificate({ path: prepared.paths.kubeconfig }) === undefined) return;
    await writeKubeconfig(prepared, admission).catch((error: unknown) =>
      options.log.warn('failed to write the kubeconfig', { why: String(error) }),
    );
  };
  const follow = (): void => void Promise.all([serving.hurry(), rewrite()]);
  stops.push(watchAddresses(prepared, peer, follow));
  await rewrite();
  await whenRegistered();

  await writeKubeconfig(prepared, admission);
  const own = watchOwnCertificate(store, () => kubeconfigLocation(prepared, admission));
  const administrator = keepAdministrator(
    renewal,
    () => kubeconfigLocation(prepared, admission),
    () => {
      const record = readPeer(store.view, prepared.identity.peer);
      return record === undefined ? 'node' : rightsOf(record);
    },
    own.isRevoked,
  );
  stops.push(
    administrator.stop,
    spawnLoop(system.spawn, 'own-certificate', own.loop(administrator)).stop,
  );
  const hurryAll = async (): Promise<boolean> => {
    const hold = await Promise.all([...renewing, administrator].map(({ hurry }) => hurry()));
    return hold.every(Boolean);
  };
  const take = async (): Promise<boolean> => {
    renewTls();
    await writeKubeconfig(prepared, admission);
    return hurryAll();
  };
  stops.push(
    watchClock(clock, (byMs) => {
      options.log.warn('the clock of this machine has jumped', {
        seconds: Math.round(byMs / 1_000),
      });
      void hurryAll();
    }),
  );

  // Certificates that expired while this peer was off are renewed before it counts as ready.
  await hurryAll();
  stops.push(
    spawnLoop(
      system.spawn,
      'rotation-follower',
      rotationFollower({ store, self: prepared.identity.peer, take }),
    ).stop,
    watchCharter(store, () => {
      renewTls();
      void hurryAll();
    }),
  );
}

async function writeKubeconfig(prepared: Prepared, admission: HostAdmission): Promise<void> {
  unwrap(await ensureAdminKubeconfig(kubeconfigLocation(prepared, admission), admission));
}

function kubeconfigLocation(
  { paths, credentials, api }: Prepared,
  admission: HostAdmission,
): KubeconfigLocation {
  const { cluster, name } = credentials.current();
  const apiAuthority = trustedApis(admission.cluster());
  return { path: paths.kubeconfig, cluster, name, server: api(), apiAuthority };
}
