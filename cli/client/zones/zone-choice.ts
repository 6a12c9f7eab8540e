// `--zone`: calls the API of another zone, or of all zones, through whichever peer responds.

import type { Client } from '../client.ts';
import type { ApiObject } from '../watch.ts';
import {
  CommandFailure,
  isForbidden,
  unreachablePeer,
  unlessMissing,
} from '../../shell/failure.ts';
import type { PeerAccess } from '../kubeconfig/kubeconfig.ts';
import type { ZoneObject } from '../../../actors/index.ts';

/** The value of --zone that means every zone, and the name of the context for all zones. */
export const ALL_ZONES = 'all';

/** The TLS server names by which every peer routes a connection: to all zones, and to one zone. */
export const ALL_ZONES_SERVER_NAME = 'all-zones.skein.internal';
export const serverNameOf = (zone: string): string => `${zone}.zone.skein.internal`;
export const zoneOfServerName = (name = ''): string | undefined =>
  /^(.+)\.zone\.skein\.internal$/.exec(name)?.[1];

/** The annotation that records the zone in which an object was found, when several zones are queried. */
export const ZONE_ANNOTATION = 'skein.dev/zone';

export const zoneOf = (object: ApiObject | undefined): string =>
  object?.metadata?.annotations?.[ZONE_ANNOTATION] ?? '';

export function inZone(object: ApiObject, zone: string): ApiObject {
  const annotations = { ...object.metadata?.annotations, [ZONE_ANNOTATION]: zone };
  return { ...object, metadata: { ...object.metadata, annotations } };
}

/** A zone as a peer lists it, or as a login names it. */
export interface KnownZone {
  readonly metadata: { readonly name: string };
  readonly spec?: Partial<ZoneObject['spec']>;
  readonly status?: Partial<ZoneObject['status']>;
}

/** The zones that the peer knows. Empty if the peer's version has no federation. */
export async function knownZones(client: Client): Promise<readonly KnownZone[]> {
  return (await unlessMissing(client.api.zones.list())) ?? [];
}

/** The zone of the peer that lists them. While it is evacuated, its state hides that, but it has no server name. */
export const ownZoneOf = <Zone extends Pick<KnownZone, 'spec' | 'status'>>(
  zones: readonly Zone[],
): Zone | undefined =>
  zones.find(({ status }) => status?.state === 'here') ??
  zones.find(({ spec, status }) => status?.state === 'drained' && spec?.serverName === undefined);

/** The access to a zone through a peer of another zone. Undefined for that peer's own zone. */
export function accessTo({ spec }: KnownZone, through: PeerAccess): PeerAccess | undefined {
  const { serverName, apiAuthority } = spec ?? {};
  if (serverName === undefined || apiAuthority === undefined) return undefined;
  return { ...through, serverName, authority: apiAuthority };
}

/** The failure for a zone that is unreachable now. */
export function silence({ metadata, status }: KnownZone): CommandFailure | undefined {
  if (status?.silentSince === undefined) return undefined;
  return unreachablePeer(`Zone ${metadata.name} has been unreachable since ${status.silentSince}.`);
}

/** Adds the remedy if another zone has refused a user of this one. */
export function withZoneRemedy(failure: CommandFailure): CommandFailure {
  const [, origin, verb] = /User "zone:([^:"]+):[^"]*" cannot (\w+)/.exec(failure.message) ?? [];

  const hasRemedy = failure.status?.hasZoneRemedy === true;
  if (!isForbidden(failure) || origin === undefined || hasRemedy) return failure;
  const isRead = ['get', 'list', 'watch'].includes(verb!) && !failure.message.includes('"secrets"');
  const command = `skein zones allow ${origin}${isRead ? '' : ' --admin'}`;
  const remedy = `To give the administrators of ${origin} access, run in the zone that refused: \`${command}\``;
  const status = { ...failure.status!, hasZoneRemedy: true } as const;
  return new CommandFailure(failure.exitCode, `${failure.message}\n  ${remedy}`, status);
}
