// The maintenance feature: drains, reboots and removals of machines as records that a duty carries out.

import type { StoreView } from '../../../consensus/index.ts';
import { spawnLoop } from '../../../runtime/index.ts';
import { callOwnApi } from '../../api/request/own-calls.ts';
import { FRESH_MS, surveySupply } from '../../node/images/supply-actor.ts';
import { ownDepartureLoop } from '../../node/maintenance/own-departure.ts';
import { maintenances } from '../../resources/maintenance/maintenance-resource.ts';
import {
  maintenanceRecordRules,
  mayEvict,
} from '../../resources/maintenance/maintenance-rights.ts';
import { operations } from '../../resources/maintenance/operations-resource.ts';
import { maintenanceDuty } from '../../zone/maintenance/maintenance-duty.ts';
import { storedPeers } from '../../zone/pki/records.ts';
import { trialPlacement } from '../../zone/scheduling/trial-placement.ts';
import type { Feature } from '../feature.ts';

const peerNamedIn =
  (records: StoreView) =>
  (name: string): string | undefined =>
    storedPeers(records).find((peer) => peer.name === name && peer.endedAtMs === undefined)?.peer;

export const maintenanceFeature: Feature = {
  duties: ({ parts, parts: { store, objects }, ports: { clock }, api, authorization }) => [
    maintenanceDuty({
      store,
      objects,
      tryPlacement: trialPlacement(objects.view, store.view),
      surveySupply: (pods) => surveySupply({ ...parts, clock }, pods, FRESH_MS),
      peerNamed: peerNamedIn(store.view),
      mayEvict: (user, pod) => mayEvict(authorization, user, pod),
      callAs: (user) => callOwnApi(api(), user),
    }),
  ],
  recordRules: ({ authorization }) => maintenanceRecordRules(authorization),
  start: ({ parts: { store, mesh, system }, ports: { clock, random }, authorization, holds }) => ({
    resources: [
      maintenances({ store, authorization, peerNamed: peerNamedIn(store.view), clock, random }),
      operations(store.view),
    ],
    onApi: (api) =>
      void spawnLoop(
        system.spawn,
        'own-departure',
        ownDepartureLoop(store, mesh.self, (user) => callOwnApi(api, user), holds.isCoordinating),
      ),
  }),
};
