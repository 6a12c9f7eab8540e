// The API resources of the federation.

import { skeinCollection, type SendJson } from './collection.ts';
import type {
  Evacuation,
  FederationRequest,
  GrowthSettings,
  Move,
  MoveRequest,
  SpreadCheck,
  UnreplicatedWrite,
  ZoneChange,
  ZoneObject,
  ZoneTie,
} from '../../../actors/index.ts';

interface Named {
  readonly metadata: { readonly name: string };
}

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
  evacuations: skeinCollection<Evacuation>(send, 'Evacuation', 'evacuations'),
  moves: skeinCollection<Move, Named & { readonly spec: MoveRequest }>(send, 'Move', 'moves'),
  spreadChecks: skeinCollection<
    SpreadCheck,
    Named & { readonly spec: { readonly zones: readonly string[] } }
  >(send, 'SpreadCheck', 'spreadchecks'),
  acceptances: skeinCollection<Named>(send, 'Acceptance', 'acceptances'),
  lateEdits: skeinCollection<UnreplicatedWrite>(send, 'LateEdit', 'lateedits'),
  growthSettings: skeinCollection<GrowthSettings>(send, 'GrowthSettings', 'growthsettings'),
});
