// Federates this zone with others: accepts a zone that presents a token, or presents a token itself.

import { z } from 'zod';
import type { StoreView } from '../../../consensus/index.ts';
import {
  formatHostPort,
  issueCertificate,
  parseHostPort,
  parseToken,
  PASS_LIFETIME_MS,
  signEd25519,
  federateZone,
  withoutWildcards,
  type FederationAddressing,
  type Identity,
  type PeerId,
  type FederationGrant,
  type FederationJoinRequest,
  type FederationLinks,
} from '../../../mesh/index.ts';
import { asSkeinError, failed, ok, SkeinError, wait } from '../../../runtime/index.ts';
import type { Clock, Result } from '../../../runtime/index.ts';
import { charterOf, ownZone, type Charter } from '../../objects/federation/charter.ts';
import type { JoiningService } from '../../zone/pki/joining.ts';
import type { Authority } from '../../zone/pki/certificate-authority.ts';
import type { Credentials } from '../../zone/pki/file-credentials.ts';
import type { NewZone } from '../../zone/pki/federation-token-redemption.ts';
import { withAddresses } from '../../zone/federation/charter/own-entry.ts';
import type { OpenedParts } from '../../resources/peer-parts.ts';
import type { Prepared } from './host-preparation.ts';
import { describeOldZone } from '../../objects/federation/old-zones.ts';
import { zoneEntry } from '../federation/zone-entry.ts';
import type { FederationRequest } from '../../resources/federation/zone-resource.ts';

/** Shorter than the 30 s for which `skein zones join` waits for its answer. */
const LINK_TIMEOUT_MS = 20_000;
/** The timeout for a federation link that an earlier run of this peer has already requested. */
const RELINK_TIMEOUT_MS = 5_000;
const LINK_POLL_INTERVAL_MS = 100;

/** Sent along with the joining zone's entry. Behind NAT, the accepting zone has no other source for its public address. */
const joinDetails = z.object({ dialled: z.string().max(300).optional() });

type FederationDependencies = Pick<OpenedParts, 'store' | 'charter' | 'mesh' | 'federation'>;

/** Errors: those of a token, conflict (the name is taken), and those of a change of the charter. */
export async function acceptZone(
  request: FederationJoinRequest,
  { redeemTie }: Pick<JoiningService, 'redeemTie'>,
  { charter, store }: Pick<OpenedParts, 'charter' | 'store'>,
): Promise<Result<FederationGrant>> {
  const redeemed = await redeemTie(request);
  if (!redeemed.ok) return redeemed;
  const dialled = joinDetails.safeParse(JSON.parse(request.entry)).data?.dialled;
  const changed = await charter.change((before) => {
    const self = ownZone(store.view) ?? '';
    const own = before.zones[self];
    if (dialled === undefined || own === undefined) return withZone(before, redeemed.value);
    const zones = { ...before.zones, [self]: withAddresses(own, [dialled]) };
    return withZone({ ...before, zones }, redeemed.value);
  });
  return changed.ok ? ok({ charter: JSON.stringify(changed.value) }) : changed;
}

function withZone(charter: Charter, { name, entry }: NewZone): Result<Charter> {
  const known = Object.entries(charter.zones).find(([, { cluster }]) => cluster === entry.cluster);
  if (known !== undefined && known[0] !== name) {
    const sentence = `this cluster is already federated, as zone ${known[0]}`;
    return failed(new SkeinError('conflict', sentence));
  }
  if (known === undefined && Object.hasOwn(charter.zones, name)) {
    const sentence = `another zone is named ${name}. If this cluster is its reinstallation, run \`skein zones remove ${name}\` in another zone first; otherwise choose a name with --as NAME`;
    return failed(new SkeinError('conflict', sentence));
  }
  return ok({ ...charter, zones: { ...charter.zones, [name]: withAddresses(entry, []) } });
}

/**
 * Federates this zone with the zone of the peer at the address. Returns the names of all other zones once a link to
 * that zone carries messages both ways. Errors: invalid (the token is for machines), unavailable (no link), unsupported (that zone is too old), and those
 * of `federateZone` and `CharterClient.adopt`.
 */
export async function federate(
  { address, token: text, name: wanted }: FederationRequest,
  { store, charter, mesh, federation }: FederationDependencies,
  identity: Identity,
  clock: Clock,
): Promise<Result<readonly string[]>> {
  const token = parseToken(text);
  if (!token.ok) return token;
  const name = wanted ?? token.value.newZone;
  if (token.value.newZone === undefined || name === undefined) {
    const sentence =
      'this token joins a machine to a zone and cannot federate zones: create one that can with skein token create --new-zone NAME';
    return failed(new SkeinError('invalid', sentence));
  }
  let dialled: string;
  try {
    dialled = normalised(address);
  } catch (error) {
    return failed(asSkeinError(error));
  }
  const [domain] =
    otherZones(store.view).length === 0 ? (charterOf(store.view)?.domains ?? []) : [];
  if (domain !== undefined) {
    const sentence = `this zone would lose its domain ${domain.name} by joining another federation: let the other zone join this one, or run skein dns remove ${domain.name} and add the domain again afterwards`;
    return failed(new SkeinError('conflict', sentence));
  }
  const entry = zoneEntry(store, mesh);
  if (!entry.ok) return entry;
  const federated = await federateZone({
    address,
    token: token.value,
    identity,
    name,
    entry: JSON.stringify({ ...entry.value, dialled }),
    wallMs: clock.wallMs(),
  });
  if (!federated.ok) return federated;
  const granted = JSON.parse(federated.value.charter) as Charter;
  const adopted = await charter.adopt(granted, name);
  if (!adopted.ok) return adopted;
  const zone = Object.keys(granted.zones).find(
    (one) => granted.zones[one]?.cluster === federated.value.cluster,
  )!;
  const isLinked = await waitForLink(federation, [zone], clock, LINK_TIMEOUT_MS);
  if (federation.zones().some((one) => one.name === zone && one.isTooOld === true)) {
    const { title, remedy } = describeOldZone(zone);
    const sentence = `${title}: ${remedy}. To give up, run \`skein zones remove ${name}\` there, and \`skein zones recover\` and \`skein zones remove ${zone}\` here`;
    return failed(new SkeinError('unsupported', sentence));
  }
  if (isLinked) return ok(otherZones(store.view));
  const tried = withoutWildcards(granted.zones[zone]!.addresses).join(', ') || 'none';
  const sentence =
    `zone ${zone} accepted zone ${name}, but no link between them came up within ${LINK_TIMEOUT_MS / 1_000} s (addresses of ${zone}: ${tried}). ` +
    `Check that the peer at ${address} is a voter (skein peers), runs the current release and accepts TCP connections on its mesh port, then run this command again. ` +
    `To give up, run \`skein zones remove ${name}\` in zone ${zone}`;
  return failed(new SkeinError('unavailable', sentence));
}

const normalised = (address: string): string => formatHostPort(parseHostPort(address));

/** Whether a link to one of the zones came up in time. A round trip is known once each side has received a message. */
async function waitForLink(
  links: Pick<FederationLinks, 'zones'>,
  zones: readonly string[],
  clock: Clock,
  timeoutMs: number,
): Promise<boolean> {
  const isUp = (): boolean =>
    links
      .zones()
      .some(({ name, roundTripMs }) => zones.includes(name) && roundTripMs !== undefined);
  const untilMs = clock.monotonicMs() + timeoutMs;
  while (!isUp() && clock.monotonicMs() < untilMs) await wait(clock, LINK_POLL_INTERVAL_MS);
  return isUp();
}

/**
 * Federates the zone that this peer founded with a token for a new zone. After the first link, a start with the same
 * flags does nothing: a zone must start while the others are down. Throws the errors of `federate`.
 */
export async function federateOnStart(
  { options: { tie }, credentials, identity, clock }: Prepared,
  deps: FederationDependencies,
): Promise<void> {
  const others = otherZones(deps.store.view);
  if (tie === undefined || (others.length > 0 && credentials.current().isFederating !== true))
    return;
  if (
    others.length === 0 ||
    !(await waitForLink(deps.federation, others, clock, RELINK_TIMEOUT_MS))
  ) {
    await credentials.change((before) => ({ ...before, isFederating: true }));
    const federated = await federate(
      { ...tie, name: credentials.current().zone },
      deps,
      identity,
      clock,
    );
    if (!federated.ok) throw federated.error;
  }
  await credentials.change((before) => ({ ...before, isFederating: undefined }));
}

export const federationPorts = ({ options, meshPort }: Prepared): FederationAddressing => ({
  seed: options.tie && normalised(options.tie.address),
  port: options.announce === undefined ? meshPort : undefined,
});

export const otherZones = (view: Pick<StoreView, 'get'>): readonly string[] =>
  Object.keys(charterOf(view)?.zones ?? {}).filter((zone) => zone !== ownZone(view));

/** The certificate that this peer presents to other zones. */
export function zoneCertificate(
  { membershipSeed }: Authority,
  { cluster, zone }: Pick<Credentials, 'cluster' | 'zone'>,
  peer: PeerId,
  clock: Clock,
): Uint8Array {
  const notBefore = clock.wallMs();
  const notAfter = notBefore + PASS_LIFETIME_MS;
  const claims = { v: 1, cluster, peer, zone, notBefore, notAfter, serial: 'pass' } as const;
  return issueCertificate(claims, (bytes) => signEd25519(membershipSeed, bytes));
}
