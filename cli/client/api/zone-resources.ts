// The API resources of the federation.

import { skeinCollection, type SendJson, type WithNewerStatus } from './collection.ts';
import type {
  Evacuation,
  FederationRequest,
  GrowthSettings,
  Move,
  MoveRequest,
  UnreplicatedWrite,
  ZoneChange,
  ZoneObject,
  ZoneTie,
} from '../../../actors/index.ts';

interface Named {
  readonly metadata: { readonly name: string };
}

export type MoveOfAnyRelease = WithNewerStatus<Move, 'withoutData'>;

export type EvacuationOfAnyRelease = WithNewerStatus<
  Evacuation,
  'pinned' | 'stops' | 'volumes' | 'keepsMajority'
>;

export const zoneResources = (send: SendJson) => ({
  zones: skeinCollection<ZoneObject>(send, 'Zone', 'zones'),
  zoneTies: skeinCollection<ZoneTie, { readonly spec: FederationRequest }>(
    send,
    'ZoneTie',
    'zoneties',
  ),
  zoneChanges: skeinCollection<
    ZoneChange,
    { readonly spec: { readonly remove: string } | { readonly recover: true } }
  >(send, 'ZoneChange', 'zonechanges'),
  evacuations: skeinCollection<EvacuationOfAnyRelease>(send, 'Evacuation', 'evacuations'),
  moves: skeinCollection<MoveOfAnyRelease, Named & { readonly spec: MoveRequest }>(
    send,
    'Move',
    'moves',
  ),
  acceptances: skeinCollection<Named>(send, 'Acceptance', 'acceptances'),
  lateEdits: skeinCollection<UnreplicatedWrite>(send, 'LateEdit', 'lateedits'),
  growthSettings: skeinCollection<GrowthSettings>(send, 'GrowthSettings', 'growthsettings'),
});
