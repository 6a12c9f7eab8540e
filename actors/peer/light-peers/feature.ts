// The light peers feature: a full peer serves light peers, and an administrator may set the number of full peers.

import { z } from 'zod';
import { fullPeersRecord, fullPeersSetting, wantedFullPeers } from '../../../consensus/index.ts';
import { ok } from '../../../runtime/index.ts';
import type { ExtraResource } from '../../api/extra-resources.ts';
import type { RecordRule } from '../../objects/store/proposed-writes.ts';
import type { Feature } from '../feature.ts';
import type { OpenedParts } from '../../resources/peer-parts.ts';
import { zoneSettings } from '../../resources/zone-settings.ts';
import { serveForwardedRequests } from '../../light-peers/api-forwarding.ts';
import { peerTraits } from './peer-role.ts';
import { serveLightPeers } from '../../light-peers/partial-replica-server.ts';

const PLURAL = 'fullpeersettings';

const settingsRule: RecordRule = {
  prefix: fullPeersRecord.key,
  refuse: (_record, { behalf }) =>
    behalf?.type === 'user' && behalf.action.resource === PLURAL && behalf.action.verb === 'create'
      ? undefined
      : `only a user who may create ${PLURAL} can change it`,
};

const fullPeerSettings = ({ store, mesh }: OpenedParts, zone: string): ExtraResource =>
  zoneSettings(store, {
    plural: PLURAL,
    singular: 'fullpeersetting',
    kind: 'FullPeerSettings',
    description:
      'How many peers hold the whole state; one object, named `zone`. Without `count` the zone chooses. ' +
      '[Large zones](../concepts/large-zones.md) explains the roles.',
    record: fullPeersRecord,
    spec: z.strictObject({ count: z.number().int().min(1).max(10_000).optional() }),
    show: () => {
      const count = fullPeersSetting(store.view);
      const peers = peerTraits(mesh, zone);
      const { voters, learners, witnesses } = store.status();
      return {
        spec: { count },
        status: {
          wanted: wantedFullPeers(peers.length - witnesses.length, count),
          full: voters.length + learners.length - witnesses.length,
          light: peers.filter(({ isLight }) => isLight).length,
        },
      };
    },
    change: (spec) => ok(spec),
  });

export const lightPeersFeature: Feature = {
  recordRules: () => [settingsRule],
  start: ({ options, ports, parts }) => {
    const { zoneLog, objects, mesh, fullPeer } = parts;
    const { clock, log } = ports;
    const stops: (() => void)[] = [];
    return {
      resources: [fullPeerSettings(parts, options.zone)],
      onApi: (api) => {
        if (fullPeer !== undefined || options.safeMode !== undefined) return;
        const { store } = zoneLog;
        stops.push(
          serveLightPeers({
            store,
            view: objects.view,
            api,
            mesh,
            version: options.version,
            clock,
            log,
          }),
        );
        if (ports.api.zoneHttp) stops.push(serveForwardedRequests(mesh, ports.api.zoneHttp(api)));
      },
      prepareStop: () => stops.forEach((stop) => stop()),
    };
  },
};
