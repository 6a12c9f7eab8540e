// Starts the HTTPS server of a peer's API, with the current certificates.

import { startHttpsServer } from '../../api/http/https-server.ts';
import type { ApiServer, TlsMaterial } from '../../api/http/https-server.ts';
import { frontProxyKeys } from '../../zone/pki/front-proxy/front-proxy-keys.ts';
import { ageingWarning, trustedApis } from '../../zone/pki/rotation/rotation.ts';
import { createNotificationSender } from '../../zone/health/receivers/send-notification.ts';
import { createHttpsAcmeClient } from '../../zone/ingress/acme/https-acme-client.ts';
import type { Peer } from '../peer.ts';
import type { ApiPorts } from '../peer-ports.ts';
import type { HostAdmission } from '../pki/joining.ts';
import type { Prepared } from './host-preparation.ts';
import { enterApi, remoteAuthorities, remoteApis } from '../federation/api-adapters.ts';

export const tlsOf = (
  { kept }: Prepared,
  { cluster }: HostAdmission,
  { store }: Peer,
): TlsMaterial => ({
  key: kept.current().servingKey,
  certificate: kept.current().servingCertificate,
  clientAuthority: trustedApis(cluster()),
  guestAuthorities: remoteAuthorities(store.view),
});

/** The ports of the API that depend on this machine alone. */
export const machineApi = ({
  api,
  audit,
  clock,
}: Prepared): Pick<ApiPorts, 'acme' | 'audit' | 'enter' | 'frontProxyKeys' | 'tellReceiver'> => ({
  acme: createHttpsAcmeClient(clock),
  audit,
  enter: () => enterApi(api),
  frontProxyKeys,
  tellReceiver: createNotificationSender(clock),
});

export const serveApi = (
  prepared: Prepared,
  admission: HostAdmission,
  peer: Peer,
): Promise<ApiServer> =>
  startHttpsServer({
    host: prepared.options.apiListen.host,
    port: prepared.apiPort,
    tls: tlsOf(prepared, admission, peer),
    zones: remoteApis(peer.ties, prepared.clock),
    warningFor: (issuer) => ageingWarning(admission.cluster(), issuer),
    gateway: peer.gateway,
    clock: prepared.clock,
    log: prepared.options.log.child({ part: 'api' }),
  });
