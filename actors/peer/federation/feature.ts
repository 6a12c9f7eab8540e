// The federation feature: links to other zones, the charter, mirroring of spread namespaces, and replica distribution.

import { createUserEntrance } from '../../api/all-zones/user-connections.ts';
import { serveCustomKinds } from '../../api/federation/custom-server.ts';
import { serveRemoteWrites } from '../../api/federation/remote-writes.ts';
import { dialDatagrams } from '../../node/containers/streams/dial-datagrams.ts';
import { dial } from '../../node/containers/streams/local-pod-streams.ts';
import { remoteConnectionHandlers } from '../../node/routing/federation/remote-connections.ts';
import { acceptCrossZoneConnections } from '../../objects/federation/cross-zone-connection.ts';
import { createCharterClient } from '../../zone/federation/charter/charter-client.ts';
import { charterDuty } from '../../zone/federation/charter/charter-duty.ts';
import { entryDuty } from '../../zone/federation/charter/entry-actor.ts';
import { charterRules } from '../../zone/federation/charter/record-rules.ts';
import { distributionDuties } from '../../zone/federation/distribution/distribution-duties.ts';
import { answerOffers } from '../../zone/federation/distribution/offer-cache.ts';
import { distributionRules } from '../../zone/federation/distribution/record-rules.ts';
import { jobDuties } from '../../zone/federation/jobs/job-duties.ts';
import { scheduleVotesRule } from '../../zone/federation/jobs/schedule-votes.ts';
import { mirroringDuties } from '../../zone/federation/mirroring/mirroring-duties.ts';
import { serveSubscribers } from '../../zone/federation/mirroring/publisher-service.ts';
import { mirroringRules } from '../../zone/federation/mirroring/record-rules.ts';
import { writersDuty } from '../../zone/federation/writers/writers-duty.ts';
import { clusterKey, peersPrefix } from '../../zone/pki/records.ts';
import { cronJobController } from '../../zone/replication/cron-job/cron-job-controller.ts';
import type { Feature } from '../feature.ts';
import { forwardingLinks } from '../../light-peers/zone-forwarding.ts';
import type { PeerOptions } from '../peer-options.ts';
import type { OpenedParts } from '../../resources/peer-parts.ts';
import type { PeerPorts } from '../peer-ports.ts';
import { createOffers } from '../../resources/federation/capacity-offers.ts';
import { moveResource } from '../../resources/federation/move-resource.ts';
import { openFederationLinks } from './open-links.ts';
import { createWriteReplayer } from './write-replay.ts';
import { createQueryAnswerer } from './zone-queries.ts';
import { zoneEntry } from './zone-entry.ts';
import { trialPlacement } from '../../zone/scheduling/trial-placement.ts';

export { zoneStatusOf } from './open-links.ts';

export const federationFeature: Feature = {
  duties: ({ options, parts, ports: { clock } }) => {
    const { store, objects, mesh, federation, charter } = parts;
    const entry = (): ReturnType<typeof zoneEntry> => zoneEntry(store, mesh);
    const offerHere = createOffers({ ...parts, clock });
    const writeLate = createWriteReplayer(federation, clock);
    return [
      charterDuty(parts),
      entryDuty({ store, charter, mesh, federation, entry, from: [clusterKey, peersPrefix] }),
      ...distributionDuties({ store, objects, federation, clock, offerHere }),
      ...mirroringDuties({ store, objects, federation, charter, writeLate }),
      writersDuty({
        ...parts,
        tryPlacement: trialPlacement(objects.view, store.view),
        standbyTimeoutMs: options.timeouts?.standbyMs,
      }),
      ...jobDuties({ store, objects, federation, clock, offerHere, cronJobController }),
    ];
  },
  recordRules: () => [...charterRules, ...distributionRules, ...mirroringRules, scheduleVotesRule],
  start: (peer) => {
    const { options, ports, parts, streams } = peer;
    const { name: node } = options;
    const { clock, random, log, api } = ports;
    const { store, objects, mesh, federation } = parts;
    const pods = { node, records: store.view, view: objects.view, mesh, streams, clock, random };
    const users = createUserEntrance(federation);
    const closers = [
      acceptCrossZoneConnections(users.links, {
        ...remoteConnectionHandlers({ ...pods, dial, dialDatagrams }),
        ...(api.enter !== undefined && { api: api.enter }),
      }),
      answerOffers({
        federation,
        offerHere: createOffers({ ...parts, clock }),
        answerQuery: createQueryAnswerer(peer),
      }),
    ];
    return {
      resources: [moveResource(parts, clock)],
      onApi: (server) => {
        closers.push(
          serveRemoteWrites(federation, server, log.child({ part: 'gateway' })),
          serveCustomKinds(federation, server, objects.view.kinds),
        );
        if (api.zoneHttp !== undefined) closers.push(users.open(api.zoneHttp(server)));
      },
      prepareStop: () => closers.forEach((close) => close()),
    };
  },
};

/** Other zones are served as soon as the Raft log is open, before this peer has a node. */
export function openFederation(
  { zone: name }: PeerOptions,
  ports: PeerPorts,
  { mesh, store, objects, fullPeer }: Pick<OpenedParts, 'fullPeer' | 'mesh' | 'objects' | 'store'>,
): Pick<OpenedParts, 'charter'> & { readonly federation: ReturnType<typeof openFederationLinks> } {
  const { clock, random, log } = ports;
  const federation = forwardingLinks(openFederationLinks(ports, mesh, store), mesh, fullPeer);
  const charter = createCharterClient({
    store,
    federation,
    clock,
    random,
    name,
    entry: () => zoneEntry(store, mesh),
  });
  serveSubscribers({
    store,
    view: objects.view,
    federation,
    clock,
    log: log.child({ part: 'follow' }),
  });
  return { federation, charter };
}
