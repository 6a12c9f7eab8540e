// Dials federation links: a voter dials each zone to which it has no link, at addresses in random order, with back-off.

import { shuffled, SkeinError, type Clock, type Random, type Timer } from '../../runtime/index.ts';
import type { RemoteLink, RemoteTransport } from './remote-transport.ts';

const FIRST_PAUSE_MS = 300;
/** The back-off after the fourth failure in a row. */
const REPORTED_PAUSE_MS = FIRST_PAUSE_MS * 8;
const LONGEST_PAUSE_MS = 10_000;

/** A placeholder zone name that matches whichever zone responds at the addresses. */
export const ANY_ZONE = '';

export interface LinkDiallingOptions {
  readonly guests: Pick<RemoteTransport, 'dial' | 'dialThrough'>;
  readonly clock: Clock;
  readonly random: Random;
  /** Whether this peer needs a link to the given zone now. */
  readonly isWanted: (zone: string) => boolean;
  /** The addresses at which peers of the given zone may be reached. */
  readonly addresses: (zone: string) => readonly string[];
  /** Direct links to third zones, through which the given zone may be reached. */
  readonly relays: (zone: string) => readonly RemoteLink[];
  /** Called after each attempt, with the error if it failed. */
  readonly dialled?: (zone: string, error: SkeinError | undefined) => void;
  /** Called once when dialling a zone has kept failing. */
  readonly unreachable: (zone: string, why: string) => void;
}

export interface LinkDialling {
  /** Call this when a link to one of these zones may have become necessary. */
  readonly reconcile: (zones: readonly string[]) => void;
  readonly stop: () => void;
}

export function createLinkDialling(options: LinkDiallingOptions): LinkDialling {
  const { guests, clock, random, isWanted, addresses, relays } = options;
  const pauses = new Map<string, number>();
  /** Zones that are being dialled, or wait for the next try. */
  const busy = new Map<string, Timer | undefined>();
  let isStopped = false;

  /** Dials a zone. Returns the error, or undefined on success. */
  const reach = async (zone: string): Promise<SkeinError | undefined> => {
    const candidates = shuffled(random, addresses(zone));
    const wanted = zone === ANY_ZONE ? undefined : zone;
    const dialled = candidates.length > 0 ? await guests.dial(wanted, candidates) : undefined;
    if (dialled?.ok === true) return undefined;
    for (const relay of shuffled(random, relays(zone))) {
      if (!isWanted(zone)) return undefined;
      if ((await guests.dialThrough(relay, zone)).ok) return undefined;
    }
    return (
      dialled?.error ??
      new SkeinError('unavailable', 'it has published no address, so it has to dial this zone')
    );
  };

  const dial = async (zone: string): Promise<void> => {
    const error = await reach(zone);
    if (error === undefined) pauses.delete(zone);
    if (isStopped) return;
    options.dialled?.(zone, error);
    const pauseMs = pauses.get(zone) ?? FIRST_PAUSE_MS;
    if (error !== undefined && pauseMs === REPORTED_PAUSE_MS && zone !== ANY_ZONE)
      options.unreachable(zone, error.message);
    pauses.set(zone, Math.min(LONGEST_PAUSE_MS, pauseMs * 2));
    const again = clock.setTimer(pauseMs * (0.5 + random.float()), () => {
      busy.delete(zone);
      reconcile([zone]);
    });
    busy.set(zone, again);
  };

  const reconcile = (zones: readonly string[]): void => {
    for (const zone of zones) {
      if (isStopped || busy.has(zone)) continue;
      if (!isWanted(zone)) {
        pauses.delete(zone);
        continue;
      }
      busy.set(zone, undefined);
      void dial(zone);
    }
  };

  return {
    reconcile,
    stop: () => {
      isStopped = true;
      for (const timer of busy.values()) timer?.cancel();
    },
  };
}
