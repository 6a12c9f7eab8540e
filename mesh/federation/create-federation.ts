// Federation for one peer: a voter maintains a link to each other zone, and all other peers reach zones through their
// voters.
//
//   this peer --own link--> zone
//   this peer --mesh--> a peer of this zone with a link --> zone
//
// A link carries only heartbeats until the other zone has reported a format level that this release can work with. A
// zone below that level counts as unreachable, and its heartbeats show when its upgrade is finished.

import type { Duplex } from 'node:stream';
import { z } from 'zod';
import { failed, hasReason, SkeinError } from '../../runtime/index.ts';
import type { Clock, Logger, Random, Result, Timer } from '../../runtime/index.ts';
import { formatHostPort } from '../links/host-port.ts';
import type { Member, Mesh } from '../mesh.ts';
import { joinStreams } from './joined-streams.ts';
import type { RemoteHandlers, RemoteTransport, KnownZone } from './remote-transport.ts';
import {
  agesOf,
  recordHeartbeat,
  isReachableIn,
  NO_HEARTBEATS,
  UNREACHABLE_AFTER_MS,
} from './reachability.ts';
import { ownZoneReport, type OwnState } from './own-status.ts';
import { openMessageStream } from './message-stream.ts';
import { ANY_ZONE, createLinkDialling } from './link-dialling.ts';
import { createFederationLink, type FederationLink } from './federation-link.ts';
import {
  FEDERATION_SERVICES,
  type FederationLinks,
  type FederationService,
  type ZoneStatusReport,
  type ZoneObservation,
} from './federation.ts';
import { createReachabilityPublisher } from './published-reachability.ts';

const CHECK_INTERVAL_MS = 1_000;
/** The protocol by which a peer reaches another zone through a peer of its own zone. */
const PASS_ON = 'tie';

export interface FederationAddressing {
  /**
   * The `host:port` through which this zone was federated. Dialled while the charter lacks this address and some zone
   * is unreachable.
   */
  readonly seed?: string | undefined;
  /** The mesh port, which 1:1 NAT leaves unchanged. Undefined if the peer announces its addresses explicitly. */
  readonly port?: number | undefined;
}

export interface FederationLinksOptions extends FederationAddressing {
  readonly guests: RemoteTransport;
  readonly mesh: Pick<
    Mesh,
    'self' | 'members' | 'onMember' | 'setFacts' | 'openStream' | 'handleStream'
  >;
  /** The other zones of the charter. */
  readonly others: () => readonly KnownZone[];
  /** Called when the charter or this zone's voters have changed. Returns a function that stops it. */
  readonly onOthers: (changed: () => void) => () => void;
  /** Undefined while this zone is not federated. */
  readonly own: () => OwnState | undefined;
  /** The lowest format level of a zone that this zone works with. */
  readonly oldestLevel: number;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
}

const passedOn = z.object({
  zone: z.string().max(253),
  service: z.enum(FEDERATION_SERVICES),
  header: z.unknown(),
});

type Handler = Parameters<FederationLinks['handle']>[1];

export function createFederationLinks(
  options: FederationLinksOptions,
): FederationLinks & { readonly stop: () => void } {
  const { guests, mesh, clock, random, log, seed } = options;
  const federationLinks = new Map<string, FederationLink>();
  const reports = new Map<string, ZoneStatusReport>();
  const handlers = new Map<FederationService, Handler>();
  const listeners = new Set<() => void>();
  /** The zones that refused this peer's last dial because its zone is not in their charter. */
  const refusing = new Set<string>();
  /** The streams that have overtaken the first report of their zone. Their links limit their number. */
  const earlyStreams = new Set<{ readonly zone: string; readonly accept: () => void }>();
  let reachability = NO_HEARTBEATS;
  let observations: readonly ZoneObservation[] = [];
  let timer: Timer | undefined;
  let isStopped = false;

  const isVoter = (): boolean => options.own()?.voters.includes(mesh.self) === true;
  const isTooOld = (report: ZoneStatusReport | undefined): boolean =>
    report !== undefined && report.level < options.oldestLevel;
  const linksTo = (zone: string): readonly FederationLink[] =>
    [...federationLinks.values()]
      .filter(({ link }) => link.zone === zone)
      .sort((a, b) => (a.roundTripMs() ?? Infinity) - (b.roundTripMs() ?? Infinity));
  const addressesOf = (zone: string): readonly string[] => {
    const known = options.others().find(({ name }) => name === zone)?.addresses ?? [];
    return [...new Set([...(reports.get(zone)?.addresses ?? []), ...known])];
  };
  const observedAddress = (zone: string): string | undefined => {
    if (options.port === undefined) return undefined;
    const [observed] = [...federationLinks.values()].flatMap(
      (federationLink) => (federationLink.link.zone === zone && federationLink.observed()) || [],
    );
    return observed && formatHostPort({ host: observed.host, port: observed.port ?? options.port });
  };
  const needsSeed = (): boolean => {
    const others = options.others();
    const isKnown = others.some(({ addresses }) => seed === undefined || addresses.includes(seed));
    const isLinked = [...federationLinks.values()].some(
      ({ link: { remote } }) =>
        remote?.port !== undefined &&
        formatHostPort({ host: remote.host, port: remote.port }) === seed,
    );
    return !isKnown && !isLinked && others.some(({ name }) => linksTo(name).length === 0);
  };
  const dialling = createLinkDialling({
    guests,
    clock,
    random,
    dialled: (zone, error) =>
      noteRefusal(zone, error !== undefined && hasReason(error, 'not-a-member')),
    unreachable: (zone, why) => log.warn('cannot connect to another zone; retrying', { zone, why }),
    isWanted: (zone) => isVoter() && (zone === ANY_ZONE ? needsSeed() : linksTo(zone).length === 0),
    addresses: (zone) => (zone === ANY_ZONE ? [seed!] : addressesOf(zone)),
    relays: (zone) => {
      const nowMs = clock.monotonicMs();
      const isReachable =
        nowMs - (reachability.indirectly.get(zone) ?? -Infinity) < UNREACHABLE_AFTER_MS;
      const links = isReachable ? [...federationLinks.values()].map(({ link }) => link) : [];
      return links.filter((link) => link.zone !== zone && !link.isRelayed);
    },
  });

  const noteRefusal = (zone: string, isRefused: boolean): void => {
    if (zone === ANY_ZONE || refusing.has(zone) === isRefused) return;
    if (isRefused) refusing.add(zone);
    else refusing.delete(zone);
    mesh.setFacts({ refusedBy: refusing.size === 0 ? undefined : [...refusing] });
  };
  const isRefusedBy = (zone: string): boolean =>
    refusing.has(zone) ||
    mesh
      .members()
      .some(({ status, facts }) => status === 'alive' && facts.refusedBy?.includes(zone));

  /** The peers of this zone that report the other zone as reachable: the nearest first, and suspected ones last. */
  const matesWith = (zone: string): readonly Member[] =>
    mesh
      .members()
      .filter(({ peer, status, facts }) => {
        const isThere = facts.ties?.[zone] !== undefined;
        return peer !== mesh.self && (status === 'alive' || status === 'suspect') && isThere;
      })
      .sort(
        (a, b) =>
          Number(a.status === 'suspect') - Number(b.status === 'suspect') ||
          nearness(a, zone) - nearness(b, zone),
      );

  const observe = ({ name }: KnownZone, nowMs: number): ZoneObservation => {
    const mates = matesWith(name);
    const published = mates.flatMap(({ facts }) => facts.ties?.[name]?.news ?? [])[0];
    const report = linksTo(name).length > 0 ? reports.get(name) : (published ?? reports.get(name));
    const responds = isReachableIn(reachability, name, nowMs) || mates.length > 0;
    if (responds) noteRefusal(name, false);
    const isReachable = responds && !isTooOld(report);
    const before = observations.find((observation) => observation.name === name);
    const isSame = before?.isReachable === isReachable;
    return {
      name,
      isReachable,
      sinceMs: isSame ? before.sinceMs : nowMs,
      report,
      roundTripMs: linksTo(name)[0]?.roundTripMs() ?? mates[0]?.facts.ties?.[name]?.roundTripMs,
      ...(!isReachable && isRefusedBy(name) && { isRefused: true }),
      ...(isTooOld(report) && { isTooOld: true }),
    };
  };

  /** Publishes this peer's reachability of other zones to the peers of its own zone. */
  const publish = createReachabilityPublisher((told) => mesh.setFacts({ ties: told }));

  const reconcile = (): void => {
    if (isStopped) return;
    const nowMs = clock.monotonicMs();
    const others = options.others();
    const next = others.map((zone) => observe(zone, nowMs));
    const isChanged =
      next.length !== observations.length ||
      next.some(({ name, isReachable, report }, i) => {
        const before = observations[i];
        return (
          before?.name !== name ||
          before.isReachable !== isReachable ||
          before.report?.hasQuorum !== report?.hasQuorum
        );
      });
    observations = next;
    publish(
      others
        .filter(({ name }) => federationLinks.size > 0 && isReachableIn(reachability, name, nowMs))
        .map(({ name }) => ({
          name,
          roundTripMs: linksTo(name)[0]?.roundTripMs(),
          report: reports.get(name),
          observedAddress: observedAddress(name),
        })),
    );
    if (isChanged) for (const listener of listeners) listener();
    dialling.reconcile([...others.map(({ name }) => name), ANY_ZONE]);
    // Reachability learned over a link that is now gone still has to expire.
    const isFading = others.some(({ name }) => isReachableIn(reachability, name, nowMs));
    const isBusy = others.length > 0 && (isVoter() || federationLinks.size > 0 || isFading);
    if (isBusy && timer === undefined) {
      timer = clock.setTimer(CHECK_INTERVAL_MS, () => {
        timer = undefined;
        reconcile();
      });
    }
  };

  const allReports = (): readonly ZoneStatusReport[] => {
    const own = options.own();
    if (own === undefined) return [];
    const reachable = [...reports.values()].filter(({ zone }) => linksTo(zone).length > 0);
    return [ownZoneReport(mesh.members(), own), ...reachable];
  };

  const take = (from: string, received: readonly ZoneStatusReport[]): void => {
    // This peer's own link to a zone takes precedence over what other peers report about it.
    for (const one of received) {
      if (one.zone === from || linksTo(one.zone).length === 0) reports.set(one.zone, one);
    }
  };

  const acceptEarlyStreams = (): void => {
    for (const early of earlyStreams) {
      if (!reports.has(early.zone)) continue;
      earlyStreams.delete(early);
      early.accept();
    }
  };

  const key = ({ zone, peer }: { readonly zone: string; readonly peer: string }): string =>
    `${zone} ${peer}`;
  const remoteHandlers: RemoteHandlers = {
    zones: options.others,
    up: (link) => {
      const federationLink = createFederationLink({
        link,
        clock,
        log,
        ages: () => agesOf(reachability, clock.monotonicMs()),
        reports: allReports,
        isRefused: () => isTooOld(reports.get(link.zone)),
        onHeartbeat: (received) => {
          take(link.zone, received.news);
          const wasReachable = isReachableIn(reachability, link.zone, clock.monotonicMs());
          reachability = recordHeartbeat(
            reachability,
            link.zone,
            received.ages,
            clock.monotonicMs(),
          );
          if (!wasReachable) reconcile();
          acceptEarlyStreams();
        },
      });
      federationLinks.get(key(link))?.stop();
      federationLinks.set(key(link), federationLink);
      reconcile();
    },
    down: (link) => {
      const federationLink = federationLinks.get(key(link));
      if (federationLink?.link !== link) return;
      federationLink.stop();
      federationLinks.delete(key(link));
      reconcile();
    },
    stream: (link, service, header, stream) => {
      if (service === 'news')
        return federationLinks.get(key(link))?.listen(openMessageStream(stream));
      const accept = (): void => handle(link.zone, service, header, stream);
      if (reports.has(link.zone)) return accept();
      const early = { zone: link.zone, accept };
      earlyStreams.add(early);
      stream.once('close', () => earlyStreams.delete(early));
    },
  };

  /** Why this peer's own links to the zone carry no services. */
  const refusalOf = (zone: string): SkeinError | undefined => {
    const report = reports.get(zone);
    if (report === undefined) return unreachable(zone);
    if (!isTooOld(report)) return undefined;
    const sentence = `zone ${zone} is at format level ${report.level}, and needs level ${options.oldestLevel}`;
    return new SkeinError('unavailable', sentence, { zone });
  };

  const handle = (from: string, service: string, header: unknown, stream: Duplex): void => {
    const handler = handlers.get(service as FederationService);
    const refusal = refusalOf(from);
    if (refusal !== undefined) stream.destroy(refusal);
    else if (handler !== undefined) handler(from, header, stream);
    else
      stream.destroy(
        new SkeinError('unsupported', `this peer does not serve ${service} to other zones`),
      );
  };

  const openDirectly = async (
    zone: string,
    service: FederationService,
    header: unknown,
  ): Promise<Result<Duplex>> => {
    const refusal = refusalOf(zone);
    if (refusal !== undefined) return failed(refusal);
    let outcome: Result<Duplex> = failed(unreachable(zone));
    for (const { link } of linksTo(zone)) {
      outcome = await link.open(service, header);
      if (outcome.ok) return outcome;
    }
    return outcome;
  };

  const open: FederationLinks['open'] = async (zone, service, header) => {
    if (!options.others().some(({ name }) => name === zone)) {
      return failed(
        new SkeinError('not-found', `this zone is not federated with a zone named ${zone}`),
      );
    }
    let outcome = await openDirectly(zone, service, header);
    for (const { peer } of outcome.ok ? [] : matesWith(zone)) {
      outcome = await mesh.openStream(peer, PASS_ON, { zone, service, header });
      if (outcome.ok) return outcome;
    }
    return outcome;
  };

  const stops = [
    options.onOthers(reconcile),
    mesh.onMember((event) => {
      if (
        event.type === 'status' ||
        event.keys.includes('ties') ||
        event.keys.includes('refusedBy')
      )
        reconcile();
    }),
    mesh.handleStream(PASS_ON, (_mate, asked, stream) => {
      const read = passedOn.safeParse(asked);
      if (!read.success) return void stream.destroy(new SkeinError('corrupt', read.error.message));
      const { zone, service, header } = read.data;
      void openDirectly(zone, service, header).then((opened) => {
        if (opened.ok) joinStreams(stream, opened.value);
        else stream.destroy(opened.error);
      });
    }),
  ];
  guests.start(remoteHandlers);
  reconcile();

  return {
    zones: () => observations,
    onZones: (changed) => {
      listeners.add(changed);
      return () => void listeners.delete(changed);
    },
    open,
    handle: (service, handler) => {
      handlers.set(service, handler);
      return () => void handlers.delete(service);
    },
    stop: () => {
      isStopped = true;
      timer?.cancel();
      dialling.stop();
      for (const stop of stops) stop();
      for (const federationLink of federationLinks.values()) federationLink.stop();
      guests.stop();
    },
  };
}

const nearness = ({ facts }: Member, zone: string): number =>
  facts.ties?.[zone]?.roundTripMs ?? Infinity;

const unreachable = (zone: string): SkeinError =>
  new SkeinError('unavailable', `zone ${zone} is unreachable`, { zone });
