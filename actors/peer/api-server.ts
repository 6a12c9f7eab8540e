// Creates the API server of a peer.

import { withAllZones } from '../api/all-zones/all-zones-api.ts';
import { withRelayedUsers } from '../api/all-zones/relayed-user.ts';
import { createApiHandler, type ApiHandler } from '../api/api-server.ts';
import type { ExtraResources } from '../api/extra-resources.ts';
import type { ApiOptions } from '../api/options.ts';
import type { RunningPeer } from './feature.ts';
import { reviewAtFullPeer, withFullPeer } from '../light-peers/api-forwarding.ts';
import { executableDownload } from './machines/feature.ts';
import { userAuthentication } from './users/feature.ts';

export function createPeerApi(
  peer: RunningPeer,
  admission: Pick<ApiOptions, 'admission' | 'ask' | 'authorization' | 'convert' | 'onUserWrite'>,
  resources: ExtraResources,
): ApiHandler {
  const { options, ports, parts, streams, measuring } = peer;
  const { clock, random, log } = ports;
  const { store, objects, federation, secretKeys, mesh, fullPeer } = parts;
  const { requests, print: metrics } = measuring.exposition;
  const api: ApiOptions = {
    store,
    objects,
    ...admission,
    streams,
    federation,
    reviewToken: ports.api.reviewToken,
    hasEnded: ports.api.hasEnded,
    ...userAuthentication(peer),
    executable: executableDownload(peer),
    canOpenSecrets: () => secretKeys?.isReady() ?? true,
    accountTokens: ports.api.accountTokens,
    ...(fullPeer !== undefined && { reviewAccountToken: reviewAtFullPeer(fullPeer) }),
    extras: [...ports.api.extras(parts), ...resources],
    memoryBytes: ports.zoneLog.memory?.bytes,
    audit: ports.api.audit,
    clock,
    random,
    log: log.child({ part: 'gateway' }),
    version: options.version,
    platform: ports.machine.platform,
    serverAddress: () => options.api().replace('https://', ''),
    publicUrlOf: (url) =>
      parts.mesh.members().find(({ facts }) => facts.api === url)?.facts.publicApi,
    unready: () => (store.status().leader === undefined ? 'the zone has no leader' : undefined),
    metrics,
    series: measuring.series,
    readKubeletPage: measuring.readKubeletPage,
    onAnswered: requests.record,
  };
  const own = withRelayedUsers(createApiHandler(api), api);
  if (fullPeer !== undefined) return withFullPeer(own, api, { node: options.name, mesh, fullPeer });
  const { zoneHttp } = ports.api;
  return zoneHttp === undefined ? own : withAllZones(own, api, federation, zoneHttp);
}
